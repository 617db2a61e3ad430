// Writes and reads a record with each codec, over TLS with SASL. Jest and the bundles run this
// file, which loads the client as CommonJS applications do.

const assert = require("node:assert/strict");
const { randomUUID } = require("node:crypto");
const { readFileSync } = require("node:fs");
const { BrokerRefused, connect, text, topic, unwrap } = require("@odradek/client");

const CODECS = ["none", "gzip", "snappy", "lz4", "zstd"];

module.exports = async function roundTrip() {
  const { address, ca, sasl } = JSON.parse(process.env.ODRADEK_TESTED_BROKERS).secure;
  const { mechanisms, username, password } = sasl;
  const kafka = connect(address, {
    tls: { ca: readFileSync(ca) },
    sasl: { mechanism: mechanisms[0], username, password },
  });
  try {
    const letters = topic(`loader-${randomUUID()}`, { value: text });
    const wanted = { name: letters.name, partitions: 1 };
    unwrap((await kafka.admin.createTopics([wanted])).get(wanted));
    assert.ok((await kafka.admin.createTopics([wanted])).get(wanted) instanceof BrokerRefused);
    const values = CODECS.map((codec) => codec.repeat(1000));
    for (const [i, compression] of CODECS.entries()) {
      await kafka.producer({ compression }).send(letters, { value: values[i] });
    }
    const found = [];
    for await (const batch of kafka.consumer(letters.name).batches(letters)) {
      for (const { value } of batch) found.push(value);
      if (found.length >= values.length) break;
    }
    assert.deepEqual(found, values);
  } finally {
    await kafka.close();
  }
};
