-- Metabase (https://www.metabase.com, AGPL). These statements are in the style of those that its query builder generates.
-- ../metabase.sql has those of its sync.
SELECT CAST("autogen"."cpu"."time" AS date) AS "time", COUNT(*) AS "count" FROM "autogen"."cpu"
WHERE ("autogen"."cpu"."time" >= timestamp with time zone '2023-11-14 00:00:00.000Z') AND ("autogen"."cpu"."time" < DATE_TRUNC('month', (NOW() + INTERVAL '1 month')))
GROUP BY CAST("autogen"."cpu"."time" AS date) ORDER BY CAST("autogen"."cpu"."time" AS date) ASC;

SELECT (DATE_TRUNC('week', ("autogen"."cpu"."time" + INTERVAL '1 day')) + INTERVAL '-1 day') AS "time", SUM("autogen"."cpu"."n") AS "sum" FROM "autogen"."cpu"
GROUP BY (DATE_TRUNC('week', ("autogen"."cpu"."time" + INTERVAL '1 day')) + INTERVAL '-1 day')
ORDER BY (DATE_TRUNC('week', ("autogen"."cpu"."time" + INTERVAL '1 day')) + INTERVAL '-1 day') ASC;

SELECT COALESCE(NULLIF((CAST(extract(isodow from "autogen"."cpu"."time") AS integer) + 1) % 7, 0), 7) AS "time",
  PERCENTILE_CONT(0.5) within group (order by "autogen"."cpu"."usage") AS "median" FROM "autogen"."cpu"
GROUP BY COALESCE(NULLIF((CAST(extract(isodow from "autogen"."cpu"."time") AS integer) + 1) % 7, 0), 7);

SELECT FLOOR(("autogen"."cpu"."usage" / 0.25)) * 0.25 AS "usage", COUNT(*) AS "count" FROM "autogen"."cpu"
GROUP BY FLOOR(("autogen"."cpu"."usage" / 0.25)) * 0.25 ORDER BY FLOOR(("autogen"."cpu"."usage" / 0.25)) * 0.25 ASC;

SELECT "source"."substring1" AS "substring1", "source"."time" AS "time"
FROM (SELECT "autogen"."cpu"."time" AS "time", SUBSTRING("autogen"."cpu"."note", 1, 1234) AS "substring1" FROM "autogen"."cpu") AS "source" LIMIT 10000;
