"""Reads through psycopg2, SQLAlchemy and pandas, and prints what it got as JSON. libpq's variables name the server."""
import io
import json
from datetime import datetime, timezone

import pandas
import psycopg2
import sqlalchemy

seen = {}
connection = psycopg2.connect("")
cursor = connection.cursor()
since = datetime(2023, 11, 14, 22, 14, tzinfo=timezone.utc)
cursor.execute("SELECT time, host, usage, n, ok FROM cpu WHERE time >= %s AND host = ANY(%s) ORDER BY time", (since, ["b", "it's"]))
seen["rows"] = cursor.fetchall()

with connection.cursor("streamed") as streamed:
    streamed.itersize = 1500
    streamed.execute("SELECT i FROM generate_series(1, 5000) i")
    seen["streamed"] = sum(i for (i,) in streamed)

copied = io.StringIO()
cursor.copy_expert("COPY (SELECT host, note FROM cpu ORDER BY time) TO STDOUT WITH CSV", copied)
seen["copied"] = copied.getvalue()

try:
    cursor.execute("DELETE FROM cpu")
except psycopg2.errors.ReadOnlySqlTransaction:
    connection.rollback()
    seen["delete"] = "refused"

engine = sqlalchemy.create_engine("postgresql+psycopg2://")
inspector = sqlalchemy.inspect(engine)
seen["schemas"] = inspector.get_schema_names()
seen["tables"] = sorted(inspector.get_table_names()) + inspector.get_table_names("Year") + inspector.get_view_names()
seen["has"] = [inspector.has_table("cpu"), inspector.has_table("old")]
cpu = sqlalchemy.Table("cpu", sqlalchemy.MetaData(), autoload_with=engine)
seen["columns"] = [f"{column.name} {column.type}" for column in cpu.columns]
with engine.connect() as session:
    seen["mean"] = session.execute(sqlalchemy.select(sqlalchemy.func.avg(cpu.c.usage))).scalar()
frame = pandas.read_sql_table("cpu", engine)
seen["frame"] = [len(frame), str(frame.dtypes["time"]), str(frame.dtypes["usage"])]
print(json.dumps(seen, default=str))
