-- The PostgreSQL driver of Apache Arrow ADBC (https://arrow.apache.org/adbc, Apache License 2.0). The first three statements are those
-- of its database.cc. The others are in the style of GetObjects and GetTableSchema, with their parameters written out.
SELECT version();

SELECT attrelid, attname, atttypid FROM pg_catalog.pg_attribute ORDER BY attrelid, attnum;

SELECT oid, typname, typreceive, typbasetype, typrelid, typarray FROM pg_catalog.pg_type
WHERE (typreceive != 0 OR typsend != 0) AND typtype != 'r' AND typreceive::TEXT != 'array_recv';

SELECT datname FROM pg_catalog.pg_database WHERE datname = 'db';

SELECT nspname FROM pg_catalog.pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema';

SELECT c.relname, CASE c.relkind WHEN 'r' THEN 'table' WHEN 'v' THEN 'view' WHEN 'm' THEN 'materialized view' WHEN 't' THEN 'TOAST table'
  WHEN 'f' THEN 'foreign table' WHEN 'p' THEN 'partitioned table' END AS reltype
FROM pg_catalog.pg_class c LEFT JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
WHERE pg_catalog.pg_table_is_visible(c.oid) AND n.nspname = 'public' AND c.relkind = ANY('{r,v,m,t,f,p}');

SELECT attr.attname, attr.attnum, pg_catalog.col_description(cls.oid, attr.attnum)
FROM pg_catalog.pg_attribute AS attr INNER JOIN pg_catalog.pg_class AS cls ON attr.attrelid = cls.oid
INNER JOIN pg_catalog.pg_namespace AS nsp ON nsp.oid = cls.relnamespace
WHERE attr.attnum > 0 AND NOT attr.attisdropped AND nsp.nspname LIKE 'public' AND cls.relname LIKE 'cpu';

WITH fk_unnest AS (SELECT con.conname, 'FOREIGN KEY' AS contype, conrelid, UNNEST(con.conkey) AS conkey, confrelid
    FROM pg_catalog.pg_constraint AS con INNER JOIN pg_catalog.pg_class AS cls ON cls.oid = conrelid WHERE con.contype = 'f'),
  fk_names AS (SELECT fk_unnest.conname, fk_unnest.contype, fk_unnest.conkey, attr.attname FROM fk_unnest
    INNER JOIN pg_catalog.pg_attribute AS attr ON attr.attnum = fk_unnest.conkey AND attr.attrelid = fk_unnest.conrelid),
  fkeys AS (SELECT conname, contype, ARRAY_AGG(attname ORDER BY conkey) AS colnames FROM fk_names GROUP BY conname, contype),
  other_constraints AS (SELECT con.conname, CASE con.contype WHEN 'c' THEN 'CHECK' WHEN 'u' THEN 'UNIQUE' END AS contype,
      ARRAY_AGG(attr.attname) AS colnames
    FROM pg_catalog.pg_constraint AS con CROSS JOIN UNNEST(conkey) AS conkeys INNER JOIN pg_catalog.pg_class AS cls ON cls.oid = con.conrelid
    INNER JOIN pg_catalog.pg_attribute AS attr ON attr.attnum = conkeys AND cls.oid = attr.attrelid
    WHERE con.contype IN ('c', 'u', 'p') AND cls.relname = 'cpu' GROUP BY conname, contype)
SELECT conname, contype, colnames FROM fkeys UNION ALL SELECT conname, contype, colnames FROM other_constraints;

SELECT attname, atttypid FROM pg_catalog.pg_class AS cls INNER JOIN pg_catalog.pg_attribute AS attr ON cls.oid = attr.attrelid
INNER JOIN pg_catalog.pg_type AS typ ON attr.atttypid = typ.oid
WHERE attr.attnum >= 0 AND cls.oid = '"public"."cpu"'::regclass::oid ORDER BY attr.attnum;
