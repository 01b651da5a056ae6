-- This part moves the sequences beyond the lost values, and finds the lost values that they have given out again.
--
-- The new leader went on from the value that was last logged before the failover. If the file does not have that one,
-- the first one logged afterwards tells a range for it, because PostgreSQL logs up to 32 values ahead. Values beyond
-- `low` may have been given out again, and those beyond `sure` have been, as far as the sequence has come.
CREATE TEMP VIEW haops_counter AS
  SELECT seqrelid::regclass AS id, value, seqincrement, seqcycle, low, CASE
      WHEN is_at_fork OR seqcache > 1 OR (low - seqstart) * seqincrement < 0 THEN low
      ELSE low + ahead * seqincrement END AS sure
  FROM pg_temp.haops_sequence JOIN pg_sequence ON seqrelid = to_regclass(name), (VALUES (32.0)) logging (ahead),
    LATERAL (SELECT logged - seqincrement
      * CASE WHEN is_at_fork THEN (NOT is_called)::integer ELSE ahead + seqcache END) l (low)
  WHERE value BETWEEN seqmin AND seqmax;

CREATE FUNCTION pg_temp.haops_is_between(value numeric, after numeric, until numeric, increment bigint) RETURNS boolean
IMMUTABLE RETURN (value - after) * increment > 0 AND (until - value) * increment >= 0;

-- Other sessions go on taking values, and setval() could put a sequence back behind them. So it only makes long jumps.
-- This function returns the last value that another session may have got.
CREATE FUNCTION pg_temp.haops_advance(counter pg_temp.haops_counter, given numeric) RETURNS numeric
LANGUAGE plpgsql AS $$
DECLARE
  long_jump constant integer := 100000;
  behind constant numeric := floor((counter.value - given) / counter.seqincrement);
  reached numeric;
BEGIN
  IF behind > long_jump THEN
    PERFORM setval(counter.id, counter.value);
  ELSIF behind > 0 THEN
    PERFORM nextval(counter.id) FROM generate_series(1, behind::integer);
    reached := currval(counter.id);
    IF reached <> given + behind * counter.seqincrement THEN
      RETURN counter.value;
    END IF;
  END IF;
  RETURN given;
END $$;

-- This function returns how far each sequence has come among the lost values. A sequence that has begun its next cycle
-- has passed them all.
CREATE FUNCTION pg_temp.haops_given(advances boolean) RETURNS jsonb LANGUAGE plpgsql AS $$
DECLARE
  counter pg_temp.haops_counter;
  given numeric;
  result jsonb := '{}';
BEGIN
  FOR counter IN TABLE pg_temp.haops_counter LOOP
    EXECUTE format('SELECT last_value::numeric - (NOT is_called)::integer * $1 FROM %s', counter.id)
      INTO given USING counter.seqincrement;
    IF (given - counter.value) * counter.seqincrement > 0
        OR counter.seqcycle AND (given - counter.low) * counter.seqincrement < 0 THEN
      given := counter.value;
    ELSIF advances THEN
      given := pg_temp.haops_advance(counter, given);
    END IF;
    result := result || jsonb_build_object(counter.id::oid, given);
  END LOOP;
  RETURN result;
END $$;

-- A text such as ORD-7001 can come from a sequence too.
CREATE FUNCTION pg_temp.haops_number(value text, category "char") RETURNS numeric IMMUTABLE RETURN CASE
  WHEN category = 'S' THEN substring(value FROM '[0-9]{1,19}$')
  ELSE substring(value FROM '^-?[0-9]{1,19}$') END::numeric;

-- A number that was given out again means another row now, even if that row is gone, or if the key has more columns.
-- Where that is in doubt, the table tells. So it is for any part of a key, which the application may have filled from
-- the sequence by itself.
CREATE FUNCTION pg_temp.haops_refuse_reused(given jsonb) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  field record;
BEGIN
  FOR field IN SELECT f.*, c.id, low, sure, seqincrement, until
      FROM pg_temp.haops_field f JOIN pg_temp.haops_table t USING (number) JOIN pg_temp.haops_counter c
        ON c.id = f.counter OR f.counter IS NULL AND parents IS NULL AND key_count > 1 AND place <= key_count,
        CAST(given ->> c.id::oid::text AS numeric) until
      WHERE typcategory IN ('N', 'S') AND adds_or_removes AND (until - low) * seqincrement > 0 LOOP
    EXECUTE format('INSERT INTO pg_temp.haops_key SELECT id, ARRAY[wanted[%2$s]] FROM pg_temp.haops_step_%1$s'
      ' WHERE expected IS NULL AND conflict IS NULL'
      ' AND pg_temp.haops_is_between(pg_temp.haops_number(wanted[%2$s], $4), $1, $2, $3)', field.number, field.place)
      USING field.low, field.until, field.seqincrement, field.typcategory;
    WITH reused AS (DELETE FROM pg_temp.haops_key WHERE field.counter IS NOT NULL AND pg_temp.haops_is_between(
          pg_temp.haops_number(value[1], field.typcategory), field.sure, field.until, field.seqincrement) RETURNING id)
      INSERT INTO pg_temp.haops_refused
      SELECT field.number, id, format('sequence %s has given out its number again', field.id) FROM reused;
    IF EXISTS (TABLE pg_temp.haops_key) THEN
      ANALYZE pg_temp.haops_key (id);
      PERFORM pg_temp.haops_as_owner(field.attrelid, format('INSERT INTO pg_temp.haops_refused SELECT %s, id, %L'
        ' FROM pg_temp.haops_key k WHERE EXISTS (SELECT FROM %s t WHERE %s)', field.number,
        format('another row has its number, which may be from sequence %s', field.id), field.attrelid::regclass,
        pg_temp.haops_equals(field.attrelid, field.attname, 'k.value[1]')));
      INSERT INTO pg_temp.haops_reused SELECT field.number, field.attname
        WHERE EXISTS (SELECT FROM pg_temp.haops_refused JOIN pg_temp.haops_key USING (id));
      TRUNCATE pg_temp.haops_key;
    END IF;
  END LOOP;
END $$;
