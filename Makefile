#
# pg_haops is built with PostgreSQL's own extension makefiles (PGXS):
#
#     build/libhaops.a   pure and frontend code, compiled without the server's include path
#     pg_haops.so        the extension: the folders named server, linked with libhaops.a
#     pg_haops           the program: src/cli, linked with libhaops.a
#     pg_haops--*.sql    the install and update scripts, from their parts
#
# `make help` lists the targets. PG_CONFIG chooses the PostgreSQL to build against, WERROR= turns errors back
# into warnings.

# The folders of src. Each may use those before it (docs/internals/architecture.md).
DOMAINS = common consensus peer pgtools status member runtime fence replication settings activity jobs web rejoin \
	etcd cluster notify inspect backup alerts report bench upgrade extension cli

units = $(sort $(patsubst src/%.c,%,$(wildcard $(1:%=src/%/*.c) $(1:%=src/%/*/*.c))))
SERVER_UNITS := $(call units,$(DOMAINS:%=%/server))
CLI_UNITS := $(call units,cli)
LIB_UNITS := $(filter-out $(SERVER_UNITS) $(CLI_UNITS),$(call units,$(DOMAINS)))

# The parts of the install script, in the order of installation.
API_SQL = runtime/server/00_header runtime/server/10_schema cluster/server/cluster cluster/server/operate \
	inspect/server/message_catalog inspect/server/message \
	inspect/server/monitor/monitor inspect/server/settings inspect/server/remedy inspect/server/locks/locks \
	inspect/server/bloat/bloat inspect/server/indexes/indexes inspect/server/indexes/foreign_keys \
	inspect/server/indexes/index_samples inspect/server/indexes/index_usage \
	inspect/server/replication inspect/server/statements \
	$(addprefix inspect/server/history/,history statement_history lock_history) \
	inspect/server/explain/explain inspect/server/tables inspect/server/health inspect/server/sequences \
	inspect/server/monitor/samples inspect/server/vacuum inspect/server/logical inspect/server/inspect_objects \
	inspect/server/inspect_checks inspect/server/inspect backup/server/backup backup/server/drills \
	alerts/server/classify alerts/server/alerts alerts/server/silences alerts/server/flow alerts/server/channels \
	alerts/server/sessions alerts/server/rules alerts/server/rules_data alerts/server/rules_backup \
	report/server/report_statements report/server/report_parts report/server/report_databases \
	report/server/report report/server/brief \
	upgrade/server/legacy_views upgrade/server/legacy_rules upgrade/server/rule_merge extension/server/99_grants
# The update script has these around the parts of the install script.
UPDATE_BEFORE = $(addprefix upgrade/server/,update_begin update_changes)
UPDATE_AFTER = $(addprefix upgrade/server/,update_rules update_end)
# Regression tests (sql/, expected/), in the order in which they run, one after the other.
REGRESS = roles settings cluster locks bloat indexes replication statements tables health inspect \
	messages alerts legacy privileges objects

# How long the tests take: make check-sim SEEDS=1000000, make check-fuzz SECONDS=600.
SEEDS ?= 20000
SECONDS ?= 20

# --------------------------------------------------------------------------------------------------
# Compilers and flags
# --------------------------------------------------------------------------------------------------

PG_CONFIG ?= pg_config
PGXS := $(wildcard $(shell $(PG_CONFIG) --pgxs 2>/dev/null))
PG_VERSION := $(shell $(PG_CONFIG) --version 2>/dev/null)
PG_CLIENT_INCLUDE := $(shell $(PG_CONFIG) --includedir 2>/dev/null)
PG_SERVER_INCLUDE := $(shell $(PG_CONFIG) --includedir-server 2>/dev/null)

# The one place that defines the version is the control file.
HA_VERSION := $(shell sed -n "s/^default_version = '\(.*\)'/\1/p" pg_haops.control)
RELEASED = src/upgrade/released
LAST_VERSION := $(shell awk '/^[0-9]/ { version = $$1 } END { print version }' $(RELEASED)/list)
VERSION_FLAG = -DHA_VERSION='"$(HA_VERSION)"'

WERROR ?= -Werror
CLANG_FUZZ ?= clang
SERVER_LIBS = -lpq -lssl -lcrypto -lrt
HAOPS_LIBS = -lmicrohttpd -lz -lcrypt -lcurl -ljansson -lm -pthread $(SERVER_LIBS)

# Pure code has nothing but C11. Frontend code sees Linux and libpq, but not the server.
WARNINGS = -Wall -Wextra -Wmissing-prototypes -Wstrict-prototypes -Wpointer-arith -Wvla $(WERROR)
COMMON_FLAGS = -std=c11 -Isrc -g -fPIC -fvisibility=hidden -fno-omit-frame-pointer $(WARNINGS)
WORLD_FLAGS = -D_GNU_SOURCE $(VERSION_FLAG) -I$(PG_CLIENT_INCLUDE)
is_pure = $(filter %/pure,$(@D))
KIND_FLAGS = $(if $(is_pure),,$(WORLD_FLAGS)) -Wno-missing-field-initializers

# What tells the builds of the same sources apart: VARIANT_x, and the compiler CC_x where it is another one.
VARIANT_lib = -O2 -fno-plt -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
# In `make test` the fuzz targets share the unit tests' build; longer fuzzing has its own, which traces comparisons.
# With sanitizers only pure code is optimized: for the rest that takes longer than its tests run.
SANITIZE = -gline-tables-only -fsanitize=address,undefined -fno-sanitize-recover=all
VARIANT_asan = $(if $(is_pure),-O1) $(SANITIZE) \
	-fsanitize-coverage=inline-8bit-counters,pc-table
VARIANT_fuzz = -O1 $(SANITIZE) -fsanitize=fuzzer-no-link
VARIANT_mutant = -O2 -DHA_MUTANTS -Ibuild/mutant
CC_lib = $(CC)
CC_asan = $(CLANG_FUZZ)
CC_fuzz = $(CLANG_FUZZ)
FUZZ_VARIANT ?= fuzz

VARIANTS = lib asan fuzz
LIBHAOPS = build/libhaops.a

# Test programs are found by their names; tidy holds that nothing else lies in these folders.
UNIT_TESTS = $(wildcard test/unit/*/test_*.c)
UNIT_SUPPORT = $(wildcard test/unit/support/*.c)
SIM_SOURCES = $(wildcard test/sim/*.c)
SOAK_TESTS = $(wildcard test/soak/*.c)
FUZZ_TESTS = $(wildcard test/fuzz/fuzz_*.c)
TAP_TESTS_FOUND = $(wildcard test/t/*/*.pl)
PGTAP_TESTS = $(wildcard test/tap/*.sql)

# --------------------------------------------------------------------------------------------------
# The extension, through PGXS
# --------------------------------------------------------------------------------------------------

# Searching the built-in rules for every header takes a second.
MAKEFLAGS += --no-builtin-rules

.PHONY: all
all:

EXTENSION = pg_haops
MODULE_big = pg_haops
# What each commit runs lies together, and calls itself directly: its time is that of the cache misses.
COMMIT = $(addprefix fence/server/,sessions writes fence acknowledge gate holders shmem) runtime/server/shmem
# So does what each login runs: a new backend pays a page fault for each 64 kB of code that it touches.
LOGIN = cluster/server/admission cluster/server/usability settings/server/logins settings/server/seen_logins \
	runtime/server/no_jit
OBJS = $(patsubst %,build/server/%.o,$(COMMIT) $(LOGIN) $(filter-out $(COMMIT) $(LOGIN),$(SERVER_UNITS)))
DATA = $(wildcard $(RELEASED)/*.sql)
DATA_built = pg_haops--$(HA_VERSION).sql pg_haops--$(LAST_VERSION)--$(HA_VERSION).sql
DOCS = systemd/pg_haops.conf systemd/pg_haops-notify.service systemd/pg_haops-witness.service \
	systemd/pg_haops-backup.service systemd/pg_haops-pgdg.conf
EXTRA_CLEAN = build pg_haops
NO_INSTALLCHECK = 1
SHLIB_LINK = -Wl,-Bsymbolic $(LIBHAOPS) $(SERVER_LIBS)

# The server's headers are system headers here, so that -Wextra speaks of our code only. Server code is
# not compiled with hidden visibility: in PostgreSQL 15 PGDLLEXPORT is empty, and even the magic block would
# be gone. There is no bitcode: nothing in this library is worth inlining into a query.
PG_CPPFLAGS = -Isrc $(VERSION_FLAG) -isystem $(PG_SERVER_INCLUDE) -isystem $(PG_CLIENT_INCLUDE)
PG_CFLAGS = -Wextra -Wno-unused-parameter -Wno-missing-field-initializers $(WERROR) \
	-fno-plt -fno-semantic-interposition
override with_llvm := no

ifneq ($(PGXS),)
include $(PGXS)
$(MODULE_big)$(DLSUFFIX): $(LIBHAOPS)
else
.PHONY: install uninstall clean no-server
all install uninstall: no-server
no-server:
	@echo "pg_haops: no PostgreSQL server development files found by $(PG_CONFIG)." \
		"Run test/setup build, or say PG_CONFIG=/path/to/pg_config." >&2
	@exit 1
clean:
	rm -rf $(EXTRA_CLEAN) $(DATA_built) pg_haops.so
endif

build/server/%.o: src/%.c build/server/version
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(CFLAGS_SL) $(CFLAGS_SL_MODULE) $(CPPFLAGS) -MMD -MP -c $< -o $@

# Changes when another PostgreSQL is built against, and has the server code compiled anew. Two builds of one release
# can differ in their structs, as with and without OpenSSL.
BUILT_AGAINST = $(PG_VERSION) $(HA_VERSION) $(shell cksum <'$(PG_SERVER_INCLUDE)/pg_config.h')
build/server/version: FORCE
	@mkdir -p $(@D)
	@echo '$(BUILT_AGAINST)' | cmp -s - $@ || echo '$(BUILT_AGAINST)' >$@

sql_parts = $(1:%=src/%.sql)
SQL_INPUTS = $(call sql_parts,$(API_SQL)) web/style.css web/report.css build/released_rules.sql Makefile
EXPAND_SQL = sed -E -e 's/@VERSION@/$(HA_VERSION)/; s/@LAST_VERSION@/$(LAST_VERSION)/' \
	-e '/^@STYLE@$$/{r web/style.css' -e 'r web/report.css' -e 'd}' \
	-e '/^@RELEASED_RULES@$$/{r build/released_rules.sql' -e 'd}'

build/released_rules.sql: $(RELEASED)/rules
	@mkdir -p $(@D)
	sed -E "/^#/d; s/(.*) (.*) (.*)/\t('\1', '\2', '\3'),/; \$$s/,$$//" $< >$@

pg_haops--$(HA_VERSION).sql: $(SQL_INPUTS)
	$(EXPAND_SQL) $(call sql_parts,$(API_SQL)) >$@

# The library contains the install script.
build/server/runtime/server/embedded/script.o: pg_haops--$(HA_VERSION).sql

pg_haops--$(LAST_VERSION)--$(HA_VERSION).sql: $(SQL_INPUTS) $(call sql_parts,$(UPDATE_BEFORE) $(UPDATE_AFTER)) \
	src/upgrade/server/update.sed
	$(EXPAND_SQL) $(call sql_parts,$(firstword $(API_SQL)) $(UPDATE_BEFORE)) >$@
	$(EXPAND_SQL) -f src/upgrade/server/update.sed \
		$(call sql_parts,$(filter-out $(firstword $(API_SQL)),$(API_SQL))) >>$@
	$(EXPAND_SQL) $(call sql_parts,$(UPDATE_AFTER)) >>$@

# --------------------------------------------------------------------------------------------------
# The library and the program
# --------------------------------------------------------------------------------------------------

define variant_rule
build/$(1)/%.o: src/%.c pg_haops.control
	@mkdir -p $$(@D)
	$$(CC_$(1)) $$(COMMON_FLAGS) $$(KIND_FLAGS) $$(VARIANT_$(1)) -MMD -MP -c $$< -o $$@
endef
$(foreach v,$(VARIANTS),$(eval $(call variant_rule,$(v))))

# The files of the page are built into the program.
$(VARIANTS:%=build/%/web/page.o): $(wildcard web/*)

# Seeded bugs: the mutant build compiles changed copies of the sources that these lists name, and has the list of bugs
# from them, too.
MUTANTS = test/sim/mutants.txt test/sim/unit_mutants.txt test/sim/alert_mutants.txt
MUTATED := $(shell sed -n 's/^@@ src\///p' $(MUTANTS) | sort -u)

build/mutant/src/%.c: src/%.c test/sim/mutate $(MUTANTS)
	@mkdir -p $(@D)
	test/sim/mutate $< $(MUTANTS) >$@

build/mutant/%.inc: test/sim/%.txt
	@mkdir -p $(@D)
	sed -n 's/^\([A-Z_]*\): \(.*\)/X(\1, "\2")/p' $< >$@

$(MUTATED:%.c=build/mutant/%.o): build/mutant/%.o: build/mutant/src/%.c
	@mkdir -p $(@D)
	$(CC) $(COMMON_FLAGS) $(VARIANT_mutant) -I. -include test/sim/mutant.h -MMD -MP -c $< -o $@

$(MUTATED:%.c=build/mutant/%.o) $(SIM_SOURCES:test/sim/%.c=build/mutant/sim/%.o): \
	$(MUTANTS:test/sim/%.txt=build/mutant/%.inc)

# The archive is made anew, so that a deleted source leaves it. Objects may share a base name.
archive = rm -f $@ && ar qcs $@ $(filter %.o,$^)

$(LIBHAOPS): $(LIB_UNITS:%=build/lib/%.o) Makefile
	@mkdir -p $(@D)
	$(archive)

build/%/libhaops.a: Makefile
	@mkdir -p $(@D)
	$(archive)
build/asan/libhaops.a: $(LIB_UNITS:%=build/asan/%.o)
build/fuzz/libhaops.a: $(LIB_UNITS:%=build/fuzz/%.o)
build/mutant/libhaops.a: $(MUTATED:%.c=build/mutant/%.o) \
	$(patsubst %,build/lib/%.o,$(filter-out $(MUTATED:.c=),$(LIB_UNITS)))

all: $(LIBHAOPS) pg_haops

pg_haops: $(CLI_UNITS:%=build/lib/%.o) $(LIBHAOPS) build/server/version
	$(CC) $(LDFLAGS) -Wl,--as-needed -o $@ $(filter %.o,$^) $(LIBHAOPS) $(HAOPS_LIBS)

ifneq ($(PGXS),)
.PHONY: install-program uninstall-program
install: install-program
install-program: all
	$(MKDIR_P) '$(DESTDIR)$(bindir)'
	$(INSTALL_PROGRAM) pg_haops '$(DESTDIR)$(bindir)/pg_haops'
	$(INSTALL_SCRIPT) scripts/pg_haops_vip '$(DESTDIR)$(bindir)/pg_haops_vip'

uninstall: uninstall-program
uninstall-program:
	rm -f '$(DESTDIR)$(bindir)/pg_haops' '$(DESTDIR)$(bindir)/pg_haops_vip' \
		$(addprefix '$(DESTDIR)$(docdir)/$(docmoduledir)'/, $(notdir $(DOCS)))
endif

# --------------------------------------------------------------------------------------------------
# Tests that need no server
# --------------------------------------------------------------------------------------------------

.PHONY: check-unit check-sim check-model check-fuzz check-receiver check-setup check-lint lint tidy
.PHONY: unit-programs sim-programs fuzz-programs soak-programs
.SECONDARY:

TEST_FLAGS = $(COMMON_FLAGS) $(WORLD_FLAGS) -I.
ASAN_TEST_FLAGS = $(if $(filter %/support,$(@D)),-O1) -Wno-string-concatenation $(SANITIZE)

# ASan has a crypt_r() of its own, which calls the real one: the linker does not see that libcrypt is needed.
ASAN_LINK = $(CC_asan) $(SANITIZE) -fuse-ld=lld -o $@ $^ -Wl,--no-as-needed -lcrypt -Wl,--as-needed $(HAOPS_LIBS)

UNIT_PROGRAMS = $(UNIT_TESTS:test/unit/%.c=build/asan/unit/%)
UNIT_SUPPORT_OBJS = $(UNIT_SUPPORT:test/unit/%.c=build/asan/unit/%.o)

build/asan/unit/%.o: test/unit/%.c
	@mkdir -p $(@D)
	$(CC_asan) $(TEST_FLAGS) $(ASAN_TEST_FLAGS) -MMD -MP -c $< -o $@

$(UNIT_PROGRAMS): %: %.o $(UNIT_SUPPORT_OBJS) build/asan/libhaops.a
	$(ASAN_LINK) -lcmocka

unit-programs: $(UNIT_PROGRAMS)
check-unit: unit-programs
	@test/check-unit $(UNIT_PROGRAMS)

# Long runs of whole members (test/soak/elections), from the same parts as the unit tests.
build/asan/soak/%.o: test/soak/%.c
	@mkdir -p $(@D)
	$(CC_asan) $(TEST_FLAGS) $(ASAN_TEST_FLAGS) -MMD -MP -c $< -o $@

SOAK_PROGRAMS = $(SOAK_TESTS:test/soak/%.c=build/asan/soak/%)
$(SOAK_PROGRAMS): %: %.o $(UNIT_SUPPORT_OBJS) build/asan/libhaops.a
	$(ASAN_LINK) -lcmocka

soak-programs: $(SOAK_PROGRAMS)

# Without sanitizers, for valgrind.
build/soak/notifications: test/soak/notifications.c $(LIBHAOPS)
	@mkdir -p $(@D)
	$(CC) $(TEST_FLAGS) -g -o $@ $^ -Wl,--as-needed $(HAOPS_LIBS)

# The simulator twice: over the very objects that the server links, and over those with the seeded bugs in
# them. Only the world around these objects is compiled for speed.
SIM_FLAGS = -O3 -flto=auto -fno-stack-protector -fomit-frame-pointer

build/lib/sim/%.o: test/sim/%.c
	@mkdir -p $(@D)
	$(CC) $(TEST_FLAGS) $(VARIANT_lib) $(SIM_FLAGS) -MMD -MP -c $< -o $@

build/mutant/sim/%.o: test/sim/%.c
	@mkdir -p $(@D)
	$(CC) $(TEST_FLAGS) $(VARIANT_mutant) $(SIM_FLAGS) -MMD -MP -c $< -o $@

build/lib/sim/sim: $(SIM_SOURCES:test/sim/%.c=build/lib/sim/%.o) $(LIBHAOPS)
	$(CC) $(SIM_FLAGS) -o $@ $^ -Wl,--as-needed $(HAOPS_LIBS) -lm

build/mutant/sim/sim: $(SIM_SOURCES:test/sim/%.c=build/mutant/sim/%.o) build/mutant/libhaops.a
	$(CC) $(SIM_FLAGS) -o $@ $^ -Wl,--as-needed $(HAOPS_LIBS) -lm

sim-programs: build/lib/sim/sim build/mutant/sim/sim
# Unit tests of the core over the objects with the seeded bugs.
MUTANT_UNIT = $(addprefix build/mutant/unit/test_,leader refusal lease scenarios failed_promotion set_back golden)
$(MUTANT_UNIT): build/mutant/unit/%: build/asan/unit/consensus/%.o test/sim/unit/alive.c \
	$(UNIT_SUPPORT_OBJS) build/mutant/libhaops.a
	@mkdir -p $(@D)
	$(ASAN_LINK) $(TEST_FLAGS) $(VARIANT_mutant) -lcmocka

check-sim: sim-programs $(MUTANT_UNIT)
	@test/sim/check-unit $(MUTANT_UNIT)
	@test/sim/check build/lib/sim/sim build/mutant/sim/sim $(SEEDS)

check-model:
	@test/model/check

FUZZ_PROGRAMS = $(FUZZ_TESTS:test/fuzz/%.c=build/$(FUZZ_VARIANT)/%)

build/$(FUZZ_VARIANT)/%.o: test/fuzz/%.c
	@mkdir -p $(@D)
	$(CC_asan) $(TEST_FLAGS) -Wno-missing-prototypes $(VARIANT_$(FUZZ_VARIANT)) -MMD -MP -c $< -o $@

$(FUZZ_PROGRAMS): %: %.o build/$(FUZZ_VARIANT)/libhaops.a
	$(ASAN_LINK) -fsanitize=fuzzer

fuzz-programs: $(FUZZ_PROGRAMS)
check-fuzz: fuzz-programs
	@test/check-fuzz $(SECONDS) $(FUZZ_PROGRAMS)

# The receiver of alerts that the stories use, tested itself.
check-receiver:
	@test/receiver/selftest

# test/setup, while others hold the package manager's locks.
check-setup:
	@test/check-setup

lint:
	@test/setup lint
	@PG_CONFIG='$(PG_CONFIG)' test/lint/run

check-lint:
	@test/lint/selftest

tidy:
	@test/tidy/selftest
	@test/tidy/run
	@grep -q '^Version: *$(HA_VERSION)$$' packaging/rpm/pg_haops.spec && \
		[ "$$(grep -c '"version": "$(HA_VERSION).0"' META.json)" = 2 ] || \
		{ echo 'META.json and packaging/rpm/pg_haops.spec must have version $(HA_VERSION)'; exit 1; }
	@for source in $(MUTATED); do test/sim/mutate src/$$source $(MUTANTS) >/dev/null || exit 1; done

# --------------------------------------------------------------------------------------------------
# Tests on real servers, and the rest
# --------------------------------------------------------------------------------------------------

.PHONY: installcheck check-tap test test-long deb demo demo-stop format reference help
.PHONY: list-domains list-sources list-tests version FORCE
FORCE:

# Both install into a private copy of PostgreSQL and touch nothing of the system's.
installcheck: all
	@PG_CONFIG='$(PG_CONFIG)' test/installcheck $(REGRESS)

check-tap: all
	@PG_CONFIG='$(PG_CONFIG)' test/check-tap $(TESTS)

reference: all
	@PG_CONFIG='$(PG_CONFIG)' PG_HAOPS_REFERENCE=1 test/check-tap 806_reference
	cp build/log/tap/log/reference/*.md docs/reference

test:
	@test/run

test-long:
	@test/run --long

demo:
	@demo/run check
	@demo/setup
	@PG_CONFIG='$(PG_CONFIG)' demo/build
	@PG_CONFIG='$(PG_CONFIG)' demo/run

deb:
	@test/setup packages
	@packaging/build

demo-stop:
	@demo/run stop

format:
	clang-format -i $$(find src test/unit test/sim test/fuzz test/soak -name '*.[ch]')

version:
	@echo $(HA_VERSION)

# What tidy holds against the files that it finds.
list-domains:
	@printf '%s\n' $(DOMAINS)

list-sources:
	@printf '%s\n' $(patsubst %,src/%.c,$(LIB_UNITS) $(SERVER_UNITS) $(CLI_UNITS)) \
		$(call sql_parts,$(API_SQL) $(UPDATE_BEFORE) $(UPDATE_AFTER))

list-tests:
	@printf '%s\n' $(UNIT_TESTS) $(UNIT_SUPPORT) $(SIM_SOURCES) test/sim/unit/alive.c $(FUZZ_TESTS) $(SOAK_TESTS) \
		$(TAP_TESTS_FOUND) $(PGTAP_TESTS) $(REGRESS:%=sql/%.sql)

help:
	@echo 'make                       the library, the extension, the program'
	@echo 'make install               into the PostgreSQL that PG_CONFIG names (DESTDIR= works)'
	@echo 'make demo, make demo-stop  a cluster on this machine that fails over before your eyes; remove it'
	@echo 'make deb                   Debian packages, in a folder that apt can use'
	@echo 'make test                  the main features, with their own set-up; .ci/run adds more'
	@echo 'make test-long             rare faults, large amounts, long runs, PostgreSQL 15 to 19; hours'
	@echo 'make check-unit            unit tests, under ASan and UBSan'
	@echo 'make check-sim SEEDS=n     the simulator, n schedules a topology, and the seeded bugs'
	@echo 'make check-model           the Spin models'
	@echo 'make check-fuzz SECONDS=n  libFuzzer, n seconds a target'
	@echo 'make check-receiver        the strict receiver of alerts that the stories use'
	@echo 'make check-setup           the installation of packages, while others install some'
	@echo 'make installcheck          regression tests on a server of their own'
	@echo 'make check-tap TESTS=...   tests on real servers: a domain, a tier, a name or a number'
	@echo 'make tidy                  the rules of the house'
	@echo 'make lint                  clang-format, clang-tidy, shellcheck and perlcritic on new files'
	@echo 'make reference             rewrite the generated blocks of docs/reference'
	@echo 'make format                clang-format'
	@echo 'make clean'

.DELETE_ON_ERROR:
-include $(wildcard $(foreach v,$(VARIANTS) server mutant,$(addprefix build/$(v)/,*.d */*.d */*/*.d */*/*/*.d)))
