"""Reads through psycopg 3, and prints what it got as JSON. libpq's variables name the server."""
import json
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from uuid import UUID

import psycopg

VALUES = [
    True, 7, 70_000, 2**40, -1.5e-7, Decimal("-12345.00670"), "żółw", None, UUID(int=5), date(1999, 12, 31),
    datetime(1969, 7, 20, 20, 17, 40, 120), datetime(2026, 1, 1, tzinfo=timezone.utc), timedelta(days=-3, microseconds=5),
]

seen = {}
with psycopg.connect("") as connection:
    for name, mark, is_binary in [("text", "%t", False), ("binary", "%b", True)]:
        row = connection.execute("SELECT " + ", ".join([mark] * len(VALUES)), VALUES, binary=is_binary).fetchone()
        seen[name] = [[sent, got] for sent, got in zip(VALUES, row) if sent != got]
    # From the sixth run on, the statement is prepared.
    seen["prepared"] = [connection.execute("SELECT usage FROM cpu WHERE host = ANY(%s)", [["a", "x"]]).fetchone()[0] for _ in range(7)]
    with connection.cursor("named") as cursor:
        cursor.execute("SELECT i FROM generate_series(1, %s) i", [10])
        cursor.scroll(4)
        seen["cursor"] = cursor.fetchmany(2) + cursor.fetchall()[-1:]
    with connection.cursor().copy("COPY (SELECT host, usage FROM cpu ORDER BY time) TO STDOUT (FORMAT BINARY)") as copy:
        copy.set_types(["text", "float8"])
        seen["copied"] = list(copy.rows())
    with connection.pipeline():
        cursors = [connection.execute("SELECT %s + 1", [i]) for i in range(3)]
    seen["pipeline"] = [cursor.fetchone()[0] for cursor in cursors]
print(json.dumps(seen, default=str))
