// @odradek/serdes with code from protoc-gen-es, for test/schemas/exchange.ts. It also checks a Zod
// schema. The first argument is the address of the package.

import assert from "node:assert";
import { createRegistry } from "@bufbuild/protobuf";
import { z } from "zod";
import { convertLines, url, verb } from "./lines.mjs";
import { file_order } from "./order_pb.js";
import { file_refund } from "./refund_pb.js";

const { jsonSchema, protobuf, schemaRegistry } = await import(process.argv[2]);
const registry = schemaRegistry(url);
const types = createRegistry(file_order, file_refund);
const serdeOf = ({ message }) => protobuf(registry, types.getMessage(message));
const about = ({ topic }) => ({ topic, isKey: false, headers: [] });

if (verb === "write") {
  const carts = about({ topic: "theirs-carts" });
  const Cart = z.strictObject({ items: z.array(z.string()), coupon: z.string().default("") });
  const cart = jsonSchema(registry, Cart);
  const encoded = await cart.encode({ items: ["tea"] }, carts);
  assert.deepEqual(cart.decode(encoded, carts), { items: ["tea"], coupon: "" });
  assert.throws(() => cart.encode({ items: [1] }, carts), { name: "SchemaMismatch" });
  // A strict object can gain an optional property.
  await jsonSchema(registry, Cart.extend({ note: z.string().optional() })).encode(
    { items: [] },
    carts,
  );
}

await convertLines({
  write: async (given) => ({ bytes: await serdeOf(given).encode(given.value, about(given)) }),
  read: (given, bytes) => serdeOf(given).decode(bytes, about(given)),
});
