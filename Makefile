#
# pg_haops is built with PostgreSQL's own extension makefiles (PGXS):
#
#     build/libhaops.a   floors 1 to 4, compiled without the server's include path
#     pg_haops.so        the extension: floors 5 and 6, linked with libhaops.a
#     pg_haops           the program: src/cli, linked with libhaops.a
#     pg_haops--*.sql    the install and update scripts, from their parts in src/api
#
# `make help` lists the targets. PG_CONFIG chooses the PostgreSQL to build against, WERROR= turns errors back
# into warnings.
#
# Every source file is named here, by its base name, so that a dead one is seen (make tidy).

# Floor 1: pure consensus. Floor 2: structs to bytes and back; pure decisions of operations.
CORE = candidate change config follower history invariant leader leadership lease lineage loss_bound node note \
	quorum roles round shift step transfer voter
WIRE = checksum codec event frame receiver record status
OPS = alert amount argv bloat card card_batch card_event channel_type cluster_event cluster_mark conf health hook \
	lag ledger members metric outbox past queue readiness redundant retention sampling sampling_table sheet \
	cluster_trouble sheet_metric \
	suppress template text trend verdict waits wal_reader windows
# Floor 3: the outside world without the server. Floor 4: joins decisions to the world.
IO = address alertmanager binding board bound_file cell certificate channel channel_send child clock conffile \
	dingtalk fault format legacy_peer \
	feishu files helper httpd key link login mac mail message moment notifier operator passwords path peer peer_greet \
	peer_link peer_listen peer_send pgconn pgconn_fault pgconn_pool pgconn_words pgdata private process \
	process_alive secret session slack socket spool \
	statedir store task tls usage web_settings webhook webhook_mail webhook_request wecom
DRIVE = alike archived legacy_files \
	alone answer aside ask backup backup_cluster backup_expire backup_give backup_partial backup_receive \
	backup_report backup_schedule backup_source backup_take backup_wal bring catalog catalog_windows clone \
	clone_progress clone_source \
	common_wal contact deputy distrust drill drill_ask durable effects engine fetch frames gap gossip hints \
	interim keyring lengths local lost marker mismatch moved outside page page_past page_samples places plan \
	rejoin rejoin_rewind rejoin_source repository restore restore_finish restore_server restore_table rewind room \
	seal settings settings_check settings_copy settings_move settings_remove settings_start setup suitable \
	ladder load load_sysbench load_watch stamps verify view wal_first wal_folder waldump watermark web web_json witness
# Floor 5: the server, and the program. Floor 6: what SQL sees, C and SQL; API_SQL is the order of
# installation.
SERVER = acknowledge admission alert_book alert_claim alert_doubt alert_eval alert_finding alert_grants alert_page \
	alert_part alert_results alert_rights alert_round alert_rule alert_runs alert_silences \
	archive arguments backlog catalog_locks configuration consumers control demands \
	event_spool extent facts fence fitness gate guard guc guc_monitor guc_sender holders hooks horizon identity init \
	copy faults ledger_record logins logins_look restart trial_start \
	lagring limit listing monitor_ask monitor_collect monitor_job monitor_query notifier orders preflight promotion \
	publisher ranges reach receiver refusal replay requests retry rewindable samples \
	entry seen_logins sender sender_channels sender_send \
	sessions shmem shown slot_record slot_replay slots source standby stops tablespace tail timelines turns views \
	auto_switchover intervals catalog_version extension_update legacy wal_format unlogged usability walsender_drain \
	volumes watchdog web web_board words worker_alerts worker_ha worker_login worker_maintenance worker_monitor \
	worker_rules worker_sampler worker_sender worker_volumes workers world writes
CLI = cmd_bench cmd_upgrade versions cmd_report report_send \
	cmd_address cmd_backup_server cmd_backups cmd_config cmd_create cmd_doctor cmd_events cmd_failover cmd_join \
	cmd_leave cmd_rejoin cmd_relocate cmd_restore cmd_rotate_key cmd_rules cmd_send cmd_serve cmd_status \
	cmd_switchover cmd_uninstall cmd_witness command compare doctor_cluster doctor_local findings launch machine main \
	doctor_server switchover_check join newcomer change cmd_failover_drill cmd_restart \
	reach status_json status_table status_view turn vacate
API = alerts backup bloat bloat_btree bloat_gin bloat_heap bloat_index bloat_sample bloat_widths cluster explain \
	explain_findings explain_guard explain_hypo explain_index \
	explain_method explain_plan explain_spill explain_statistics explain_text explain_values explain_wanted \
	emptied extension \
	health indexes indexes_keys indexes_read indexes_scan indexes_text inspect locks locks_collect locks_seen \
	locks_words monitor operate replication replication_view replication_wal row sizes statements tables
API_SQL = 00_header 10_schema cluster operate monitor settings remedy locks bloat indexes foreign_keys index_usage \
	replication statements explain tables health sequences samples vacuum inspect_objects inspect_checks inspect \
	backup drills \
	alerts alert_silences alert_flow alert_channels alert_sessions alert_rules alert_rules_data alert_rules_backup \
	report_parts report_chinese report brief legacy_views legacy_rules 99_grants
# The update script has these around the parts of the install script.
UPDATE_BEFORE = update_begin legacy_detach update_changes
UPDATE_AFTER = update_rules legacy_migrate update_end
# Regression tests (sql/, expected/), in the order in which they run, one after the other.
REGRESS = roles settings cluster locks bloat indexes replication statements tables health inspect \
	alerts legacy privileges objects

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
VERSION_FLAG = -DHA_VERSION='"$(HA_VERSION)"'

WERROR ?= -Werror
CLANG_FUZZ ?= clang
SERVER_LIBS = -lpq -lssl -lcrypto -lrt
HAOPS_LIBS = -lmicrohttpd -lz -lcrypt -lcurl -ljansson -lm $(SERVER_LIBS)

# Floors 1 and 2 have nothing but C11. Floor 3 and above see Linux and libpq, but not the server.
WARNINGS = -Wall -Wextra -Wmissing-prototypes -Wstrict-prototypes -Wpointer-arith -Wvla $(WERROR)
COMMON_FLAGS = -std=c11 -Isrc -g -fPIC -fvisibility=hidden -fno-omit-frame-pointer $(WARNINGS)
WORLD_FLAGS = -D_GNU_SOURCE $(VERSION_FLAG) -I$(PG_CLIENT_INCLUDE)
FLAGS_core =
FLAGS_wire =
FLAGS_ops =
FLAGS_io = $(WORLD_FLAGS)
FLAGS_drive = $(WORLD_FLAGS)
FLAGS_cli = $(WORLD_FLAGS) -Wno-missing-field-initializers

# What tells the builds of the same sources apart: VARIANT_x, and the compiler CC_x where it is another one.
VARIANT_lib = -O2 -fno-plt -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
# In `make test` the fuzz targets share the unit tests' build; longer fuzzing has its own, which traces comparisons.
# With sanitizers only the pure floors are optimized: for the others that takes longer than their tests run.
SANITIZE = -gline-tables-only -fsanitize=address,undefined -fno-sanitize-recover=all
VARIANT_asan = $(if $(filter core wire ops,$(notdir $(@D))),-O1) $(SANITIZE) \
	-fsanitize-coverage=inline-8bit-counters,pc-table
VARIANT_fuzz = -O1 $(SANITIZE) -fsanitize=fuzzer-no-link
VARIANT_mutant = -O2 -DHA_MUTANTS -Ibuild/mutant
CC_lib = $(CC)
CC_asan = $(CLANG_FUZZ)
CC_fuzz = $(CLANG_FUZZ)
FUZZ_VARIANT ?= fuzz

FLOORS = core wire ops io drive
VARIANTS = lib asan fuzz
LIB_UNITS = $(CORE:%=core/%) $(WIRE:%=wire/%) $(OPS:%=ops/%) $(IO:%=io/%) $(DRIVE:%=drive/%)
LIBHAOPS = build/libhaops.a

# Test programs are found by their names; tidy holds that nothing else lies in these folders.
UNIT_TESTS = $(wildcard test/unit/test_*.c)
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
COMMIT = sessions writes fence acknowledge gate holders shmem
OBJS = $(patsubst %,build/server/%.o,$(COMMIT) $(filter-out $(COMMIT),$(SERVER))) $(API:%=build/api/%.o)
DATA_built = pg_haops--$(HA_VERSION).sql pg_haops--1.0--$(HA_VERSION).sql
DOCS = systemd/pg_haops.conf systemd/pg_haops-notify.service systemd/pg_haops-witness.service \
	systemd/pg_haops-backup.service
EXTRA_CLEAN = build pg_haops
NO_INSTALLCHECK = 1
SHLIB_LINK = -Wl,-Bsymbolic $(LIBHAOPS) $(SERVER_LIBS)

# The server's headers are system headers here, so that -Wextra speaks of our code only. Floors 5 and 6 are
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

build/server/%.o: src/server/%.c build/server/version
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(CFLAGS_SL) $(CFLAGS_SL_MODULE) $(CPPFLAGS) -MMD -MP -c $< -o $@

build/api/%.o: src/api/%.c build/server/version
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) $(CFLAGS_SL) $(CFLAGS_SL_MODULE) $(CPPFLAGS) -MMD -MP -c $< -o $@

# Changes when another PostgreSQL is built against, and has floors 5 and 6 compiled anew.
build/server/version: FORCE
	@mkdir -p $(@D)
	@echo '$(PG_VERSION) $(HA_VERSION)' | cmp -s - $@ || echo '$(PG_VERSION) $(HA_VERSION)' >$@

sql_parts = $(1:%=src/api/%.sql)
SQL_INPUTS = $(call sql_parts,$(API_SQL)) web/style.css web/report.css Makefile
EXPAND_SQL = sed -E -e 's/@VERSION@/$(HA_VERSION)/' -e '/^@STYLE@$$/{r web/style.css' -e 'r web/report.css' -e 'd}'

pg_haops--$(HA_VERSION).sql: $(SQL_INPUTS)
	$(EXPAND_SQL) $(call sql_parts,$(API_SQL)) >$@

pg_haops--1.0--$(HA_VERSION).sql: $(SQL_INPUTS) $(call sql_parts,$(UPDATE_BEFORE) $(UPDATE_AFTER)) src/api/update.sed
	$(EXPAND_SQL) $(call sql_parts,$(firstword $(API_SQL)) $(UPDATE_BEFORE)) >$@
	$(EXPAND_SQL) -f src/api/update.sed $(call sql_parts,$(filter-out $(firstword $(API_SQL)),$(API_SQL))) >>$@
	$(EXPAND_SQL) $(call sql_parts,$(UPDATE_AFTER)) >>$@

# --------------------------------------------------------------------------------------------------
# The library and the program
# --------------------------------------------------------------------------------------------------

define floor_rule
build/$(1)/$(2)/%.o: src/$(2)/%.c pg_haops.control
	@mkdir -p $$(@D)
	$$(CC_$(1)) $$(COMMON_FLAGS) $$(FLAGS_$(2)) $$(VARIANT_$(1)) -MMD -MP -c $$< -o $$@
endef
$(foreach v,$(VARIANTS),$(foreach f,$(FLOORS) cli,$(eval $(call floor_rule,$(v),$(f)))))

# The files of the page are built into the program.
$(VARIANTS:%=build/%/drive/page.o): $(wildcard web/*)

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

# The archive is made anew, so that a source that left the lists leaves the archive too.
archive = rm -f $@ && ar crs $@ $(filter %.o,$^)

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

PROGRAM_LINK = $(if $(CLI),pg_haops)
all: $(LIBHAOPS) $(PROGRAM_LINK)

pg_haops: $(CLI:%=build/lib/cli/%.o) $(LIBHAOPS)
	$(CC) $(LDFLAGS) -Wl,--as-needed -o $@ $(filter %.o,$^) $(LIBHAOPS) $(HAOPS_LIBS)

ifneq ($(PGXS),)
.PHONY: install-program uninstall-program
install: install-program
install-program: all
ifneq ($(PROGRAM_LINK),)
	$(MKDIR_P) '$(DESTDIR)$(bindir)'
	$(INSTALL_PROGRAM) pg_haops '$(DESTDIR)$(bindir)/pg_haops'
endif

uninstall: uninstall-program
uninstall-program:
	rm -f '$(DESTDIR)$(bindir)/pg_haops' \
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
$(MUTANT_UNIT): build/mutant/unit/%: build/asan/unit/%.o test/sim/unit/alive.c $(UNIT_SUPPORT_OBJS) \
	build/mutant/libhaops.a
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
	@for source in $(MUTATED); do test/sim/mutate src/$$source $(MUTANTS) >/dev/null || exit 1; done

# --------------------------------------------------------------------------------------------------
# Tests on real servers, and the rest
# --------------------------------------------------------------------------------------------------

.PHONY: installcheck check-tap test test-long deb demo demo-stop format help list-sources list-tests version FORCE
FORCE:

# Both install into a private copy of PostgreSQL and touch nothing of the system's.
installcheck: all
	@PG_CONFIG='$(PG_CONFIG)' test/installcheck $(REGRESS)

check-tap: all
	@PG_CONFIG='$(PG_CONFIG)' test/check-tap $(TESTS)

test:
	@test/run

test-long:
	@test/run --long

demo:
	@demo/run check
	@test/setup build
	@PG_CONFIG='$(PG_CONFIG)' demo/build
	@PG_CONFIG='$(PG_CONFIG)' demo/run

deb:
	@test/setup packages
	@packaging/build

demo-stop:
	@demo/run stop

format:
	clang-format -i $(wildcard $(addsuffix /*.[ch],src/* test/unit test/unit/support test/sim test/fuzz test/soak))

version:
	@echo $(HA_VERSION)

# What tidy holds against the files that it finds.
list-sources:
	@printf '%s\n' $(LIB_UNITS:%=src/%.c) $(SERVER:%=src/server/%.c) $(CLI:%=src/cli/%.c) \
		$(API:%=src/api/%.c) $(call sql_parts,$(API_SQL) $(UPDATE_BEFORE) $(UPDATE_AFTER))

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
	@echo 'make format                clang-format'
	@echo 'make clean'

.DELETE_ON_ERROR:
-include $(wildcard build/*/*.d build/*/*/*.d build/*/*/*/*.d)
