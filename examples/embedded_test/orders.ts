// The application code under test.

import { type Producer, text, topic } from "@odradek/client";

const orders = topic("orders", { value: text });

export async function placeOrder(producer: Producer, item: string): Promise<void> {
  await producer.send(orders, { value: item });
}
