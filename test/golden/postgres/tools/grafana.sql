-- Grafana (https://grafana.com, AGPL). These statements are in the style of the expanded macros of its PostgreSQL data source.
-- ../grafana.sql has those of its query editor.
SELECT extract(epoch from "time") as "time", usage FROM cpu WHERE "time" BETWEEN '2023-11-14T22:00:00Z' AND '2023-11-14T23:00:00.123Z' ORDER BY 1;

SELECT floor(extract(epoch from "time")/0.500)*0.500 AS "time", max(usage) FROM cpu GROUP BY 1 ORDER BY 1;

SELECT floor((n)/300)*300 AS "time", count(*) FROM cpu WHERE n >= 0 AND n <= 1700003600 GROUP BY 1 ORDER BY 1;

SELECT DISTINCT host AS __text, host AS __value FROM cpu WHERE host ~ '^(a|b)$' ORDER BY 1;

SELECT "time", host, usage FROM cpu LIMIT 50;
