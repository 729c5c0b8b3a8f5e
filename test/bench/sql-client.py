"""The PostgreSQL client of measure-sql.ts. Arguments: a mode, a connection string, and statements. Prints JSON."""
import json
import os
import sys
import threading
import time

import psycopg2

mode, address, *statements = sys.argv[1:]
connection = psycopg2.connect(address)
connection.autocommit = True
cursor = connection.cursor()


def fetch(statement):
    """`total` is the sum of the last column, by which two servers are compared."""
    start = time.perf_counter()
    cursor.execute(statement)
    rows = cursor.fetchall()
    ms = 1000 * (time.perf_counter() - start)
    return {"ms": ms, "rowCount": len(rows), "total": float(sum(row[-1] for row in rows))}


def cancel(statement):
    """Returns the milliseconds from the cancel request to the error."""
    asked = []
    threading.Timer(1, lambda: (asked.append(time.perf_counter()), connection.cancel())).start()
    try:
        cursor.execute(statement)
    except psycopg2.errors.QueryCanceled:
        return 1000 * (time.perf_counter() - asked[0])
    raise RuntimeError("the statement ended before it was cancelled")


class SlowFile:
    """Takes 1 MB a second, and ends the process after ten seconds without a word to the server."""

    def __init__(self):
        self.start = time.perf_counter()
        self.count = 0

    def write(self, data):
        self.count += len(data)
        elapsed = time.perf_counter() - self.start
        if elapsed > 10:
            print("null", flush=True)
            os._exit(0)
        if self.count / 1e6 > elapsed:
            time.sleep(0.01)


def read_slowly(statement):
    cursor.copy_expert(f"COPY ({statement}) TO STDOUT", SlowFile())


run = {"fetch": fetch, "cancel": cancel, "read-slowly": read_slowly}[mode]
print(json.dumps([run(statement) for statement in statements]))
