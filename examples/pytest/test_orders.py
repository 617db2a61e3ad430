from confluent_kafka import Consumer, Producer


def test_a_group_reads_only_committed_orders(bootstrap_servers):
    producer = Producer({"bootstrap.servers": bootstrap_servers, "transactional.id": "shop"})
    producer.init_transactions(30)
    for item, end in [("coffee", producer.abort_transaction), ("tea", producer.commit_transaction)]:
        producer.begin_transaction()
        producer.produce("orders", key="cart-1", value=item)
        producer.flush(30)
        end(30)

    config = {"group.id": "shipping", "auto.offset.reset": "earliest"}
    with Consumer({"bootstrap.servers": bootstrap_servers, **config}) as consumer:
        consumer.subscribe(["orders"])
        assert consumer.poll(30).value() == b"tea"
