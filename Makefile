#
# pg_haops is built with PostgreSQL's own extension makefiles (PGXS):
#
#     build/libhaops.a   pure and frontend code, compiled without the server's include path
#     pg_haops.so        the extension: the folders named server, linked with libhaops.a
#     pg_haops           the program: src/cli, linked with libhaops.a
#     pg_haops--*.sql    the install and update scripts, from their parts
#
# `make help` lists the targets. PG_CONFIG chooses the PostgreSQL to build against, CC the GCC, WERROR= turns errors
# back into warnings, and COPT adds compiler flags, as in PostgreSQL's own build.

# The folders of src. Each may use those before it (docs/internals/architecture.md).
DOMAINS = common consensus peer pgtools status member manager runtime fence replication settings migration activity \
	jobs prewarm web rows rejoin etcd pooler cluster operate setup doctor notify inspect backup alerts repair report \
	bench upgrade extension cli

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
	$(addprefix inspect/server/history/,history statement_history lock_history error_history slowdowns) \
	$(addprefix inspect/server/history/,plan_history run_history growth) \
	inspect/server/explain/explain inspect/server/tables inspect/server/health inspect/server/sequences \
	inspect/server/monitor/samples inspect/server/vacuum inspect/server/logical inspect/server/inspect_objects \
	inspect/server/inspect_checks inspect/server/inspect backup/server/backup backup/server/drills \
	alerts/server/classify alerts/server/alerts alerts/server/silences alerts/server/flow alerts/server/channels \
	alerts/server/repairs alerts/server/sessions alerts/server/causes alerts/server/baselines \
	alerts/server/rules alerts/server/rules_data alerts/server/rules_backup repair/server/repair \
	$(addprefix report/server/report_,statements history parts merge databases figures summary facts tables chart) \
	report/server/report report/server/brief \
	upgrade/server/edited_rules upgrade/server/rule_merge extension/server/99_grants
# An update script has these around the parts of the install script, and the steps of the releases after UPDATE_BEFORE.
UPDATE_BEFORE = $(addprefix upgrade/server/,update_begin update_dependents)
UPDATE_STEPS = upgrade/server/update_changes
UPDATE_AFTER = $(addprefix upgrade/server/,update_rules update_end)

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
OLD_VERSIONS := $(shell awk '/^[0-9]/ && !seen[$$1]++ { print $$1 }' $(RELEASED)/list)
LAST_VERSION := $(lastword $(OLD_VERSIONS))
UPDATE_SCRIPTS = $(OLD_VERSIONS:%=pg_haops--%--$(HA_VERSION).sql)
VERSION_FLAG = -DHA_VERSION='"$(HA_VERSION)"' -DHA_LAST_VERSION='"$(LAST_VERSION)"'

# PGXS overwrites a CC of the environment, which is also how `make demo CC=...` reaches its inner make.
ifneq ($(origin CC),default)
ASKED_CC := $(CC)
endif

WERROR ?= -Werror
SERVER_LIBS = -lpq -lssl -lcrypto -lrt
HAOPS_LIBS = -lmicrohttpd -lz -lcrypt -lcurl -ljansson -lm -pthread $(SERVER_LIBS)

# Pure code has nothing but standard C. Frontend code sees Linux and libpq, but not the server.
WARNINGS = -Wall -Wextra -Wmissing-prototypes -Wstrict-prototypes -Wpointer-arith -Wvla $(WERROR)
COMMON_FLAGS = -std=c23 -Isrc --embed-dir=. -g -fPIC -fvisibility=hidden -fno-omit-frame-pointer $(WARNINGS)
WORLD_FLAGS = -D_GNU_SOURCE $(VERSION_FLAG) -I$(PG_CLIENT_INCLUDE)
is_pure = $(filter %/pure,$(@D))
KIND_FLAGS = $(if $(is_pure),,$(WORLD_FLAGS)) -Wno-missing-field-initializers

# What tells the builds of the same sources apart: VARIANT_x, and the compiler CC_x where it is another one.
VARIANT_lib = -O2 -fno-plt -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2 $(COPT)
CC_lib = $(CHECKED_CC)
LIBHAOPS = build/libhaops.a
PAGE = src/web/page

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
COMMIT = $(addprefix fence/server/,sessions writes fence acknowledge gate holders shmem) runtime/server/shmem \
	$(addprefix inspect/server/history/,transactions ddl_hook shmem) inspect/server/watch/watch \
	$(addprefix backup/server/,drop_record name_record)
# So does what each login runs: a new backend pays a page fault for each 64 kB of code that it touches.
LOGIN = $(addprefix cluster/server/,admission usability blocked_logins) settings/server/logins \
	settings/server/seen_logins runtime/server/no_jit
LOGIN_FROM_LIB = common/clock pgtools/login
OBJS = $(patsubst %,build/server/%.o,$(COMMIT) $(LOGIN)) $(LOGIN_FROM_LIB:%=build/lib/%.o) \
	$(patsubst %,build/server/%.o,$(filter-out $(COMMIT) $(LOGIN),$(SERVER_UNITS)))
DATA_built = pg_haops--$(HA_VERSION).sql $(UPDATE_SCRIPTS)
DOCS = $(addprefix packaging/systemd/,pg_haops.conf pg_haops-notify.service pg_haops-witness.service \
	pg_haops-backup.service pg_haops-pgdg.conf)
EXTRA_CLEAN = build pg_haops
NO_INSTALLCHECK = 1
SHLIB_LINK = -Wl,-Bsymbolic $(LIBHAOPS) $(SERVER_LIBS)

# The server's headers are system headers here, so that -Wextra speaks of our code only. Server code is
# not compiled with hidden visibility: in PostgreSQL 15 PGDLLEXPORT is empty, and even the magic block would
# be gone. There is no bitcode: nothing in this library is worth inlining into a query.
PG_CPPFLAGS = -Isrc --embed-dir=. $(VERSION_FLAG) -isystem $(PG_SERVER_INCLUDE) -isystem $(PG_CLIENT_INCLUDE)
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
		"Run make deps, or say PG_CONFIG=/path/to/pg_config." >&2
	@exit 1
clean:
	rm -rf $(EXTRA_CLEAN) $(DATA_built) pg_haops.so
endif

# PGXS has set CC to the compiler that built PostgreSQL, which may be too old, or missing on this machine. Unless the
# user has named one, the first that is new enough is taken.
GCC_MIN = 16
if_new_gcc = $(shell exec 2>/dev/null; [ "$$(echo __GNUC__ | $(1) -E -P -x c -)" -ge $(GCC_MIN) ] && echo '$(1)')
first_new_gcc = $(or $(call if_new_gcc,$(CC)),$(call if_new_gcc,gcc),$(call if_new_gcc,gcc-$(GCC_MIN)))
NEW_GCC := $(if $(ASKED_CC),$(call if_new_gcc,$(ASKED_CC)),$(first_new_gcc))
CC := $(or $(ASKED_CC),$(NEW_GCC),$(CC))

# Only a recipe that compiles expands this, so every other target works without the compiler, as does
# `sudo make install` after the build.
CHECKED_CC = $(or $(NEW_GCC),$(error pg_haops needs GCC $(GCC_MIN) or newer, but "$(CC)" is \
	$(or $(shell $(CC) --version 2>/dev/null | head -n 1),not installed). \
	Put a new gcc first on the PATH, or say CC=/path/to/gcc))

# A PostgreSQL that clang has built passes on a flag that GCC refuses.
override CFLAGS := $(filter-out -Werror=unguarded-availability-new,$(CFLAGS))

# All server code includes compat.h first, and most files take longer to parse that than to compile, so it is
# precompiled. A compiler that cannot use the .gch file reads the one-line header beside it.
SERVER_FLAGS = $(CFLAGS) $(CFLAGS_SL) $(CFLAGS_SL_MODULE) $(CPPFLAGS) -std=gnu23
COMPAT = src/runtime/server/compat.h
PRECOMPILED = build/precompiled.h

$(PRECOMPILED).gch: $(COMPAT) build/server/version
	echo '#include "$(COMPAT:src/%=%)"' >$(PRECOMPILED)
	$(CHECKED_CC) $(SERVER_FLAGS) -x c-header $(PRECOMPILED) -o $@

build/server/%.o: src/%.c $(COMPAT) build/server/version | $(PRECOMPILED).gch
	@mkdir -p $(@D)
	$(CHECKED_CC) $(SERVER_FLAGS) -include $(PRECOMPILED) -MMD -MP -c $< -o $@

# Changes when another PostgreSQL is built against, and has the server code compiled anew. Two builds of one release
# can differ in their structs, as with and without OpenSSL.
BUILT_AGAINST = $(PG_VERSION) $(HA_VERSION) $(shell cksum <'$(PG_SERVER_INCLUDE)/pg_config.h')
build/server/version: FORCE
	@mkdir -p $(@D)
	@echo '$(BUILT_AGAINST)' | cmp -s - $@ || echo '$(BUILT_AGAINST)' >$@

sql_parts = $(1:%=src/%.sql)
SQL_INPUTS = $(call sql_parts,$(API_SQL)) $(PAGE)/style.css $(PAGE)/report.css build/released_rules.sql Makefile
EXPAND_SQL = sed -E -e 's/@VERSION@/$(HA_VERSION)/; s/@OLD_VERSION@/$*/; s/@LAST_VERSION@/$(LAST_VERSION)/' \
	-e '/^@STYLE@$$/{r $(PAGE)/style.css' -e 'r $(PAGE)/report.css' -e 'd}' \
	-e '/^@RELEASED_RULES@$$/{r build/released_rules.sql' -e 'd}'

build/released_rules.sql: $(RELEASED)/rules
	@mkdir -p $(@D)
	sed -E "/^#/d; s/(.*) (.*) (.*)/\t('\1', '\2', '\3'),/; \$$s/,$$//" $< >$@

pg_haops--$(HA_VERSION).sql: $(SQL_INPUTS)
	$(EXPAND_SQL) $(call sql_parts,$(API_SQL)) >$@

# Each release has one script that leads straight to this version, with the steps of all releases after it.
RELEASED_STEPS = $(sort $(wildcard $(RELEASED)/*/*.sql))
versions_after = $(shell echo ' $(OLD_VERSIONS) ' | sed 's/.* $(1) //')
steps_after = $(foreach version,$(call versions_after,$(1)),$(filter $(RELEASED)/$(version)/%,$(RELEASED_STEPS)))

$(UPDATE_SCRIPTS): pg_haops--%--$(HA_VERSION).sql: $(SQL_INPUTS) $(RELEASED)/list $(RELEASED_STEPS) \
	$(call sql_parts,$(UPDATE_BEFORE) $(UPDATE_STEPS) $(UPDATE_AFTER)) src/upgrade/server/update.sed
	$(EXPAND_SQL) $(call sql_parts,$(firstword $(API_SQL)) $(UPDATE_BEFORE)) $(call steps_after,$*) \
		$(call sql_parts,$(UPDATE_STEPS)) >$@
	$(EXPAND_SQL) -f src/upgrade/server/update.sed \
		$(call sql_parts,$(filter-out $(firstword $(API_SQL)),$(API_SQL))) >>$@
	$(EXPAND_SQL) $(call sql_parts,$(UPDATE_AFTER)) >>$@

# --------------------------------------------------------------------------------------------------
# The library and the program
# --------------------------------------------------------------------------------------------------

# What is generated for #embed: the install script under a fixed name, and the SQL programs that the commands run or
# print, without their comments. These must exist before the first compilation; after it, the .d files name their users.
SCRIPTS = $(wildcard src/*/scripts/*.sql)
EMBEDDED_SCRIPTS = $(SCRIPTS:src/%=build/embedded/%)
EMBEDDED = build/embedded/install.sql $(EMBEDDED_SCRIPTS)

$(EMBEDDED_SCRIPTS): build/embedded/%.sql: src/%.sql pg_haops.control
	@mkdir -p $(@D)
	sed -E '/^(--|$$)/d; s/@VERSION@/$(HA_VERSION)/' $< >$@

build/embedded/install.sql: pg_haops--$(HA_VERSION).sql
	@mkdir -p $(@D)
	cp $< $@

.PHONY: embedded
embedded: $(EMBEDDED)
$(SERVER_UNITS:%=build/server/%.o): | $(EMBEDDED)

define variant_rule
build/$(1)/%.o: src/%.c pg_haops.control | $(EMBEDDED_SCRIPTS)
	@mkdir -p $$(@D)
	$$(CC_$(1)) $$(COMMON_FLAGS) $$(KIND_FLAGS) $$(VARIANT_$(1)) -MMD -MP -c $$< -o $$@
endef
$(eval $(call variant_rule,lib))

# The archive is made anew, so that a deleted source leaves it. Objects may share a base name.
archive = rm -f $@ && ar qcs $@ $(filter %.o,$^)

$(LIBHAOPS): $(LIB_UNITS:%=build/lib/%.o) Makefile
	@mkdir -p $(@D)
	$(archive)

all: $(LIBHAOPS) pg_haops

pg_haops: $(CLI_UNITS:%=build/lib/%.o) $(LIBHAOPS) build/server/version
	$(CC) $(LDFLAGS) -Wl,--as-needed -o $@ $(filter %.o,$^) $(LIBHAOPS) $(HAOPS_LIBS)

ifneq ($(PGXS),)
.PHONY: install-program install-local-files uninstall-program
install: install-program
install-program: all
	$(MKDIR_P) '$(DESTDIR)$(bindir)'
	$(INSTALL_PROGRAM) pg_haops '$(DESTDIR)$(bindir)/pg_haops'
	$(INSTALL_SCRIPT) packaging/scripts/pg_haops_vip '$(DESTDIR)$(bindir)/pg_haops_vip'

# The manual page, the completions and a link to the program go where man and the shells look, whichever PostgreSQL
# this is built for. An account that cannot write there gets the rest. LOCAL_PREFIX= leaves them out.
LOCAL_PREFIX ?= /usr/local
LOCAL = '$(DESTDIR)$(LOCAL_PREFIX)'
MANUAL_PAGE = $(LOCAL)/share/man/man1/pg_haops.1
BASH_COMPLETION = $(LOCAL)/share/bash-completion/completions/pg_haops
ZSH_COMPLETION = $(LOCAL)/share/zsh/site-functions/_pg_haops
install: $(if $(LOCAL_PREFIX),install-local-files)
install-local-files: install-program
	@if command -v perl >/dev/null && mkdir -p $(LOCAL)/bin 2>/dev/null && [ -w $(LOCAL)/bin ]; then \
		set -e; \
		install -D -m 644 packaging/completion.bash $(BASH_COMPLETION); \
		install -D -m 644 packaging/completion.zsh $(ZSH_COMPLETION); \
		packaging/manual ./pg_haops | install -D -m 644 /dev/stdin $(MANUAL_PAGE); \
		[ -e '$(DESTDIR)/usr/bin/pg_haops' ] || [ $(LOCAL)/bin -ef '$(DESTDIR)$(bindir)' ] || \
			ln -sf '$(bindir)/pg_haops' $(LOCAL)/bin; \
	else \
		echo 'The manual page and the completions were left out: they need perl and a writable LOCAL_PREFIX.'; \
	fi

uninstall: uninstall-program
uninstall-program:
	$(if $(LOCAL_PREFIX),-[ "$$(readlink $(LOCAL)/bin/pg_haops)" != '$(bindir)/pg_haops' ] || \
		rm -f $(LOCAL)/bin/pg_haops $(MANUAL_PAGE) $(BASH_COMPLETION) $(ZSH_COMPLETION))
	rm -f '$(DESTDIR)$(bindir)/pg_haops' '$(DESTDIR)$(bindir)/pg_haops_vip' \
		$(addprefix '$(DESTDIR)$(docdir)/$(docmoduledir)'/, $(notdir $(DOCS)))
endif

# --------------------------------------------------------------------------------------------------
# The demo, the packages, and the rest
# --------------------------------------------------------------------------------------------------

.PHONY: deb demo demo-stop deps help version FORCE
FORCE:

deps:
	@test/setup build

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

version:
	@echo $(HA_VERSION)

help:
	@echo 'make deps                  installs what the build needs, with apt-get'
	@echo 'make                       the library, the extension, the program'
	@echo 'make install               into the PostgreSQL that PG_CONFIG names (DESTDIR= works)'
	@echo 'make demo, make demo-stop  a cluster on this machine that fails over before your eyes; remove it'
	@echo 'make deb                   Debian packages, in a folder that apt can use'
	@echo 'make test                  the main features, with their own set-up; test/README.md has the other tests'
	@echo 'make clean'

# A package is built without the tests.
-include test/tests.mk

.DELETE_ON_ERROR:
-include $(wildcard $(foreach v,lib server $(TEST_VARIANTS),$(addprefix build/$(v)/,*.d */*.d */*/*.d */*/*/*.d)))
