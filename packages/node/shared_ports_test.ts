// Reservations of ports that reactors share.

import { requiring } from "@odradek/base/testing/requirements";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { reserveSharedPorts } from "./shared_ports.ts";

const test = suite("reserveSharedPorts");
const linuxTest = requiring(test, process.platform === "linux", "Linux");

/** No port is bound; the host keeps concurrent test runs apart. */
const use = (port: number, shared = true) => ({
  name: "CLIENTS",
  address: { host: `test-${process.pid}`, port },
  shared,
});

linuxTest("a shared port has one owner, until that releases it", async () => {
  {
    using _ = await reserveSharedPorts([use(1), use(2, false)]);
    const message = await reserveSharedPorts([use(3), use(1)]).then(String, String);
    assert.match(message, /^Fault: Cannot listen on .*:1: the port is in use \(listener CLIENTS\)/);
    using _others = await reserveSharedPorts([use(2), use(3)]);
  }
  using _ = await reserveSharedPorts([use(1)]);
});

test.run();
