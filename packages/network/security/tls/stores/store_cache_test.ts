// A store is read again only if its content or a password differs.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { wrongStorePassword } from "./store.ts";
import { cachedReader } from "./store_cache.ts";

const test = suite("tls/stores/store_cache");

test("cachedReader keeps the last results and errors, by content and passwords", () => {
  let reads = 0;
  const read = cachedReader((_, { store }) => {
    reads++;
    if (store === "wrong") throw wrongStorePassword();
    return { key: undefined, chain: "", trusted: "" };
  });
  for (let round = 0; round < 2; round++) {
    read(Uint8Array.of(0), { store: "a" });
    read(Uint8Array.of(0), { store: "a", key: "b" });
    read(Uint8Array.of(1), { store: "a" });
    assert.throws(() => read(Uint8Array.of(0), { store: "wrong" }), /does not open/);
  }
  assert.is(reads, 4);
  for (let i = 0; i < 16; i++) read(Uint8Array.of(i), { store: "c" });
  read(Uint8Array.of(0), { store: "a" });
  assert.is(reads, 21);
});

test.run();
