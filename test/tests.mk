#
# The Makefile includes these rules of the tests and source checks. README.md in this folder lists their targets.
#

# Regression tests (sql/, expected/), in the order in which they run, one after the other.
REGRESS = roles settings cluster locks bloat indexes replication statements tables health inspect \
	messages alerts privileges objects

# How long the tests take: make check-sim SEEDS=1000000, make check-fuzz SECONDS=600.
SEEDS ?= 20000
SECONDS ?= 20

# Test programs are found by their names; tidy holds that nothing else lies in these folders.
UNIT_TESTS = $(wildcard test/unit/*/test_*.c)
UNIT_SUPPORT = $(wildcard test/unit/support/*.c)
SIM_SOURCES = $(wildcard test/sim/*.c)
SOAK_TESTS = $(wildcard test/soak/*.c)
FUZZ_TESTS = $(wildcard test/fuzz/fuzz_*.c)
TAP_TESTS_FOUND = $(wildcard test/t/*/*.pl)
PGTAP_TESTS = $(wildcard test/tap/*.sql)

# --------------------------------------------------------------------------------------------------
# The builds of the library for tests
# --------------------------------------------------------------------------------------------------

CLANG_FUZZ ?= clang-22

# In `make test` the fuzz targets share the unit tests' build; longer fuzzing has its own, which traces comparisons.
# With sanitizers only pure code is optimized: for the rest that takes longer than its tests run.
SANITIZE = -gline-tables-only -fsanitize=address,undefined -fno-sanitize-recover=all
VARIANT_asan = $(if $(is_pure),-O1) $(SANITIZE) \
	-fsanitize-coverage=inline-8bit-counters,pc-table
VARIANT_fuzz = -O1 $(SANITIZE) -fsanitize=fuzzer-no-link
VARIANT_mutant = -O2 -DHA_MUTANTS -Ibuild/mutant $(COPT)
CC_asan = $(CLANG_FUZZ)
CC_fuzz = $(CLANG_FUZZ)
FUZZ_VARIANT ?= fuzz

TEST_VARIANTS = asan fuzz mutant

$(foreach v,asan fuzz,$(eval $(call variant_rule,$(v))))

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
	$(CHECKED_CC) $(COMMON_FLAGS) $(VARIANT_mutant) -I. -include test/sim/mutant.h -MMD -MP -c $< -o $@

$(MUTATED:%.c=build/mutant/%.o) $(SIM_SOURCES:test/sim/%.c=build/mutant/sim/%.o): \
	$(MUTANTS:test/sim/%.txt=build/mutant/%.inc)

build/%/libhaops.a: Makefile
	@mkdir -p $(@D)
	$(archive)
build/asan/libhaops.a: $(LIB_UNITS:%=build/asan/%.o)
build/fuzz/libhaops.a: $(LIB_UNITS:%=build/fuzz/%.o)
build/mutant/libhaops.a: $(MUTATED:%.c=build/mutant/%.o) \
	$(patsubst %,build/lib/%.o,$(filter-out $(MUTATED:.c=),$(LIB_UNITS)))

# --------------------------------------------------------------------------------------------------
# Tests that need no server
# --------------------------------------------------------------------------------------------------

.PHONY: check-unit check-sim check-model check-fuzz check-receiver check-setup check-lint lint tidy
.PHONY: check-compiler check-files unit-programs sim-programs fuzz-programs soak-programs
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
	$(CHECKED_CC) $(TEST_FLAGS) -g -o $@ $^ -Wl,--as-needed $(HAOPS_LIBS)

# The simulator twice: over the very objects that the server links, and over those with the seeded bugs in
# them. Only the world around these objects is compiled for speed.
SIM_FLAGS = -O3 -flto=auto -fno-stack-protector -fomit-frame-pointer

build/lib/sim/%.o: test/sim/%.c
	@mkdir -p $(@D)
	$(CHECKED_CC) $(TEST_FLAGS) $(VARIANT_lib) $(SIM_FLAGS) -MMD -MP -c $< -o $@

build/mutant/sim/%.o: test/sim/%.c
	@mkdir -p $(@D)
	$(CHECKED_CC) $(TEST_FLAGS) $(VARIANT_mutant) $(SIM_FLAGS) -MMD -MP -c $< -o $@

build/lib/sim/sim: $(SIM_SOURCES:test/sim/%.c=build/lib/sim/%.o) $(LIBHAOPS)
	$(CHECKED_CC) $(SIM_FLAGS) -o $@ $^ -Wl,--as-needed $(HAOPS_LIBS) -lm

build/mutant/sim/sim: $(SIM_SOURCES:test/sim/%.c=build/mutant/sim/%.o) build/mutant/libhaops.a
	$(CHECKED_CC) $(SIM_FLAGS) -o $@ $^ -Wl,--as-needed $(HAOPS_LIBS) -lm

sim-programs: build/lib/sim/sim build/mutant/sim/sim
# Unit tests of the core over the objects with the seeded bugs.
MUTANT_UNIT = $(addprefix build/mutant/unit/test_,leader refusal lease scenarios failed_promotion set_back auto golden)
$(MUTANT_UNIT): build/mutant/unit/%: build/asan/unit/consensus/%.o test/sim/unit/alive.c \
	$(UNIT_SUPPORT_OBJS) build/mutant/libhaops.a
	@mkdir -p $(@D)
	$(ASAN_LINK) $(TEST_FLAGS) $(SANITIZE) $(VARIANT_mutant) -lcmocka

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

# The receiver of alerts that the server tests use, tested itself.
check-receiver:
	@test/receiver/selftest

# test/setup, while others hold the package manager's locks.
check-setup:
	@test/check-setup

# Which compiler make takes, and what it says about an old one.
check-compiler:
	@test/check-compiler

# A user's own files in the checkout fail no test.
check-files:
	@test/check-files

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

.PHONY: installcheck check-tap test test-long format reference list-domains list-sources list-tests

# Both install into a private copy of PostgreSQL and touch nothing of the system's. With PGHOST or PGPORT,
# installcheck tests the installed extension on that server instead, as in any PGXS extension.
ifeq ($(PGHOST)$(PGPORT),)
installcheck: all
	@PG_CONFIG='$(PG_CONFIG)' test/installcheck $(REGRESS)
else
installcheck:
	@PG_CONFIG='$(PG_CONFIG)' test/installcheck-server $(REGRESS)
endif

check-tap: all
	@PG_CONFIG='$(PG_CONFIG)' test/check-tap $(TESTS)

reference: all
	@PG_CONFIG='$(PG_CONFIG)' PG_HAOPS_REFERENCE=1 test/check-tap 806_reference
	cp build/log/tap/log/reference/*.md docs/reference

test:
	@test/run

test-long:
	@test/run --long

format:
	@test/lint/run --format

# What tidy holds against the files that it finds.
list-domains:
	@printf '%s\n' $(DOMAINS)

list-sources:
	@printf '%s\n' $(patsubst %,src/%.c,$(LIB_UNITS) $(SERVER_UNITS) $(CLI_UNITS)) $(SCRIPTS) \
		$(call sql_parts,$(API_SQL) $(UPDATE_BEFORE) $(UPDATE_STEPS) $(UPDATE_AFTER)) $(RELEASED_STEPS)

list-tests:
	@printf '%s\n' $(UNIT_TESTS) $(UNIT_SUPPORT) $(SIM_SOURCES) test/sim/unit/alive.c $(FUZZ_TESTS) $(SOAK_TESTS) \
		$(TAP_TESTS_FOUND) $(PGTAP_TESTS) $(REGRESS:%=sql/%.sql)
