-- Tableau (https://www.tableau.com). It is closed, so the expressions follow the PostgreSQL dialect in its Connector SDK (MIT License),
-- in statements like those that it generates. It lists tables and columns through JDBC, which clients.servers.test.ts runs.
SELECT "cpu"."host" AS "host", "cpu"."time" AS "time", "cpu"."usage" AS "usage" FROM "public"."cpu" "cpu" LIMIT 10000;

SELECT "COL" FROM (SELECT 1 AS "COL") AS "SUBQUERY" GROUP BY 1;

SELECT CAST(TRUNC(EXTRACT(YEAR FROM "cpu"."time")) AS INTEGER) AS "yr:time:ok", (1 + CAST(EXTRACT(DOW FROM "cpu"."time") AS INTEGER)) AS "wd:time:ok",
  CAST(FLOOR((7 + EXTRACT(DOY FROM "cpu"."time") - 1 + EXTRACT(DOW FROM DATE_TRUNC('YEAR', "cpu"."time"))) / 7) AS INTEGER) AS "wk:time:ok",
  SUM("cpu"."usage") AS "sum:usage:ok" FROM "public"."cpu" "cpu" GROUP BY 1, 2, 3;

SELECT DATE_TRUNC( 'MINUTE', CAST("cpu"."time" AS TIMESTAMP) ) AS "tmi:time:ok", AVG(CAST("cpu"."n" AS DOUBLE PRECISION)) AS "avg:n:ok"
FROM "public"."cpu" "cpu" WHERE (("cpu"."time" >= (TIMESTAMP '2023-11-14 00:00:00.000')) AND ("cpu"."time" < (DATE '2023-11-15'))) GROUP BY 1;

SELECT CAST((DATE_TRUNC( 'DAY', CAST("cpu"."time" AS DATE) ) + (-EXTRACT(DOW FROM "cpu"."time") * INTERVAL '1 DAY')) AS DATE) AS "twk:time:ok",
  (CAST(DATE_TRUNC( 'DAY', CAST("cpu"."time" AS TIMESTAMP)) AS DATE) - (((7 + CAST(EXTRACT(DOW FROM "cpu"."time") AS BIGINT) - 1) % 7) * INTERVAL '1 DAY')) AS "monday",
  CAST(DATE_TRUNC('QUARTER', CAST("cpu"."time" AS DATE)) AS DATE) AS "tqr:time:ok", COUNT(DISTINCT "cpu"."host") AS "ctd:host:ok"
FROM "public"."cpu" "cpu" GROUP BY 1, 2, 3;

SELECT TO_CHAR("cpu"."time", 'FMMonth') AS "month", TO_CHAR("cpu"."time", 'FMDay') AS "weekday", TO_CHAR("cpu"."time", 'FMDDD') AS "day"
FROM "public"."cpu" "cpu" GROUP BY 1, 2, 3;

SELECT CAST(FLOOR((7 + EXTRACT(DOY FROM "cpu"."time") - 1 + EXTRACT(DOW FROM DATE_TRUNC('YEAR', "cpu"."time"))) / 7) AS TEXT) AS "week"
FROM "public"."cpu" "cpu" GROUP BY 1;

SELECT CAST( FLOOR(EXTRACT(EPOCH FROM CAST("cpu"."time" AS TIMESTAMP)) / 86400) - FLOOR(EXTRACT(EPOCH FROM CAST((DATE '2023-01-01') AS TIMESTAMP)) / 86400) AS BIGINT) AS "days",
  ("cpu"."time" + -1 * 3 * INTERVAL '1 MONTH') AS "before", (CASE WHEN "cpu"."n" = 0 THEN NULL ELSE CAST("cpu"."usage" AS DOUBLE PRECISION) / "cpu"."n" END) AS "ratio"
FROM "public"."cpu" "cpu" ORDER BY 2 ASC NULLS FIRST;

SELECT MIN("cpu"."time") AS "TEMP(none:time:qk lower)", SUM(1) AS "cnt:cpu:ok" FROM "public"."cpu" "cpu" HAVING (COUNT(1) > 0);

BEGIN; declare "SQL_CUR1" cursor with hold for SELECT "cpu"."host" AS "host" FROM "public"."cpu" "cpu" GROUP BY 1 ORDER BY 1 ASC NULLS FIRST;
fetch 2048 in "SQL_CUR1"; close "SQL_CUR1"; COMMIT;
