"""Reads `net_io` through asyncpg, and prints one line for each query. The argument is the URL."""
import asyncio
import sys
from datetime import datetime, timedelta, timezone

import asyncpg

MIDNIGHT = datetime(2026, 3, 27, tzinfo=timezone.utc)
QUERIES = [
    ("SELECT errs FROM net_io WHERE load * $1 > 2 AND time > $2 LIMIT $3", 1.5, MIDNIGHT, 5),
    ("SELECT errs / $1, sent + $2 FROM net_io ORDER BY time", 10, 1),
    ("SELECT count(*) FROM net_io WHERE time > $1::timestamptz - $2::interval", MIDNIGHT, timedelta(hours=1)),
    ("SELECT errs FROM net_io WHERE host = ANY($1) AND errs = ANY($2) ORDER BY 1", ["web_1", "it's"], [12, 17, 25]),
    ("SELECT array_agg(errs ORDER BY time), array_agg(load ORDER BY time), array_agg(DISTINCT host) FROM net_io",),
    ("SELECT $1::int4[], $2::timestamptz[]", [1, None], [MIDNIGHT]),
    ("SELECT typname::text FROM pg_type WHERE oid = $1::oid", 701),
]


async def main():
    connection = await asyncpg.connect(sys.argv[1])
    for query in QUERIES:
        print([tuple(row) for row in await connection.fetch(*query)])
    async with connection.transaction():
        print([row["errs"] async for row in connection.cursor("SELECT errs FROM net_io ORDER BY time", prefetch=2)])
    await connection.close()


asyncio.run(main())
