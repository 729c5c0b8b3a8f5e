-- Apache Superset (https://superset.apache.org, Apache License 2.0) and SQLAlchemy 1.4 (https://www.sqlalchemy.org, MIT License). The
-- statements follow SQLAlchemy's reflection and the time grains of Superset's PostgreSQL engine spec.
SELECT t.oid, typarray FROM pg_type t JOIN pg_namespace ns ON typnamespace = ns.oid WHERE typname = 'hstore';

show standard_conforming_strings;

SELECT datname FROM pg_database WHERE datistemplate = false;

SELECT nspname FROM pg_namespace WHERE nspname NOT LIKE 'pg_%' ORDER BY nspname;

SELECT c.relname FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE n.nspname = 'public' AND c.relkind in ('r', 'p');

SELECT c.oid FROM pg_catalog.pg_class c LEFT JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE (n.nspname = 'public') AND c.relname = 'cpu' AND c.relkind in ('r', 'v', 'm', 'f', 'p');

SELECT a.attname, pg_catalog.format_type(a.atttypid, a.atttypmod),
  (SELECT pg_catalog.pg_get_expr(d.adbin, d.adrelid) FROM pg_catalog.pg_attrdef d
    WHERE d.adrelid = a.attrelid AND d.adnum = a.attnum AND a.atthasdef) AS DEFAULT,
  a.attnotnull, a.attrelid as table_oid, pgd.description as comment, a.attgenerated as generated,
  (SELECT json_build_object('always', a.attidentity = 'a', 'start', s.seqstart) FROM pg_catalog.pg_sequence s
    JOIN pg_catalog.pg_class c on s.seqrelid = c."oid" WHERE c.relkind = 'S' AND a.attidentity != ''
    AND s.seqrelid = pg_catalog.pg_get_serial_sequence(a.attrelid::regclass::text, a.attname)::regclass::oid) as identity_options
FROM pg_catalog.pg_attribute a LEFT JOIN pg_catalog.pg_description pgd ON (pgd.objoid = a.attrelid AND pgd.objsubid = a.attnum)
WHERE a.attrelid = :table AND a.attnum > 0 AND NOT a.attisdropped ORDER BY a.attnum;

SELECT t.typname as "name", pg_catalog.format_type(t.typbasetype, t.typtypmod) as "attype", not t.typnotnull as "nullable",
  t.typdefault as "default", pg_catalog.pg_type_is_visible(t.oid) as "visible", n.nspname as "schema"
FROM pg_catalog.pg_type t LEFT JOIN pg_catalog.pg_namespace n ON n.oid = t.typnamespace WHERE t.typtype = 'd';

SELECT a.attname FROM pg_attribute a JOIN (SELECT unnest(ix.indkey) attnum, generate_subscripts(ix.indkey, 1) ord FROM pg_index ix
  WHERE ix.indrelid = :table AND ix.indisprimary) k ON a.attnum=k.attnum WHERE a.attrelid = :table ORDER BY k.ord;

SELECT r.conname, pg_catalog.pg_get_constraintdef(r.oid, true) as condef, n.nspname as conschema
FROM pg_catalog.pg_constraint r, pg_namespace n, pg_class c
WHERE r.conrelid = :table AND r.contype = 'f' AND c.oid = confrelid AND n.oid = c.relnamespace ORDER BY 1;

SELECT DATE_TRUNC('minute', time) + INTERVAL '5 seconds' * FLOOR(EXTRACT(SECOND FROM time) / 5) AS time, AVG(usage) AS "AVG(usage)"
FROM public.cpu WHERE time >= TO_TIMESTAMP('2023-11-14 00:00:00.000000', 'YYYY-MM-DD HH24:MI:SS.US')
  AND time < TO_TIMESTAMP('2023-11-15 00:00:00.000000', 'YYYY-MM-DD HH24:MI:SS.US')
GROUP BY DATE_TRUNC('minute', time) + INTERVAL '5 seconds' * FLOOR(EXTRACT(SECOND FROM time) / 5) ORDER BY "AVG(usage)" DESC LIMIT 10000;

SELECT DATE_TRUNC('hour', time) + INTERVAL '10 minutes' * FLOOR(EXTRACT(MINUTE FROM time) / 10) AS __timestamp, COUNT(*) AS count
FROM public.cpu GROUP BY DATE_TRUNC('hour', time) + INTERVAL '10 minutes' * FLOOR(EXTRACT(MINUTE FROM time) / 10) ORDER BY count DESC;

SELECT DATE_TRUNC('quarter', time) AS time, host AS host, sum(n) AS "SUM(n)" FROM public.cpu
JOIN (SELECT host AS host__, count(*) AS mme_inner__ FROM public.cpu GROUP BY host ORDER BY mme_inner__ DESC LIMIT 5) AS series_limit ON host = host__
WHERE time >= TO_DATE('2023-11-14', 'YYYY-MM-DD') GROUP BY DATE_TRUNC('quarter', time), host ORDER BY "SUM(n)" DESC LIMIT 10000;

SELECT (timestamp 'epoch' + n * interval '1 second') AS n FROM public.cpu WHERE host ILIKE 'A%' LIMIT 100;
