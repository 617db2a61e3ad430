"""BROKERS REGISTRY: copies clickhouse.in to clickhouse.out with a materialized view."""

import signal
import sys

from chdb import session

brokers, registry = sys.argv[1:]
database = session.Session("database?config-file=settings.xml&log-level=information")
database.query(f"""
    create table source(n String)
    engine = Kafka('{brokers}', 'clickhouse.in', 'clickhouse', 'AvroConfluent')
    settings format_avro_schema_registry_url = '{registry}', kafka_flush_interval_ms = 1000""")
database.query(f"""
    create table sink(n String)
    engine = Kafka('{brokers}', 'clickhouse.out', 'clickhouse', 'JSONEachRow')""")
database.query("create materialized view copy to sink as select n from source")
while True:
    signal.pause()
