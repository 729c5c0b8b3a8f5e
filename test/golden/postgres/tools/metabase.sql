-- Metabase (https://www.metabase.com, AGPL). These statements are in the style of those that its query builder generates.
-- ../metabase.sql has those of its sync.
SELECT CAST("public"."cpu"."time" AS date) AS "time", COUNT(*) AS "count" FROM "public"."cpu"
WHERE ("public"."cpu"."time" >= timestamp with time zone '2023-11-14 00:00:00.000Z') AND ("public"."cpu"."time" < DATE_TRUNC('month', (NOW() + INTERVAL '1 month')))
GROUP BY CAST("public"."cpu"."time" AS date) ORDER BY CAST("public"."cpu"."time" AS date) ASC;

SELECT (DATE_TRUNC('week', ("public"."cpu"."time" + INTERVAL '1 day')) + INTERVAL '-1 day') AS "time", SUM("public"."cpu"."n") AS "sum" FROM "public"."cpu"
GROUP BY (DATE_TRUNC('week', ("public"."cpu"."time" + INTERVAL '1 day')) + INTERVAL '-1 day')
ORDER BY (DATE_TRUNC('week', ("public"."cpu"."time" + INTERVAL '1 day')) + INTERVAL '-1 day') ASC;

SELECT COALESCE(NULLIF((CAST(extract(isodow from "public"."cpu"."time") AS integer) + 1) % 7, 0), 7) AS "time",
  PERCENTILE_CONT(0.5) within group (order by "public"."cpu"."usage") AS "median" FROM "public"."cpu"
GROUP BY COALESCE(NULLIF((CAST(extract(isodow from "public"."cpu"."time") AS integer) + 1) % 7, 0), 7);

SELECT FLOOR(("public"."cpu"."usage" / 0.25)) * 0.25 AS "usage", COUNT(*) AS "count" FROM "public"."cpu"
GROUP BY FLOOR(("public"."cpu"."usage" / 0.25)) * 0.25 ORDER BY FLOOR(("public"."cpu"."usage" / 0.25)) * 0.25 ASC;

SELECT "source"."substring1" AS "substring1", "source"."time" AS "time"
FROM (SELECT "public"."cpu"."time" AS "time", SUBSTRING("public"."cpu"."note", 1, 1234) AS "substring1" FROM "public"."cpu") AS "source" LIMIT 10000;
