"""Produces one record with a REST Proxy v2 client, and prints the HTTP status."""

import base64
import sys

import requests
from kafka_rest import Producer

url, topic, credentials, size = sys.argv[1:]
authorization = "Basic " + base64.b64encode(credentials.encode()).decode()
producer = Producer(
    kafka_rest_api_url=url, topic_id=topic, auth_headers={"Authorization": authorization}
)
try:
    producer.produce(["x" * int(size)], "shop", keys=["order-7"])
    print(200)
except requests.HTTPError as error:
    print(error.response.status_code)
