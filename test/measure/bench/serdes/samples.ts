// The schemas and values of the Avro benchmark.

export interface AvroSample {
  readonly name: string;
  readonly schema: object;
  valueAt(index: number): object;
}

function record(name: string, fields: Readonly<Record<string, unknown>>): object {
  const list = Object.entries(fields).map(([field, type]) => ({ name: field, type }));
  return { type: "record", name, fields: list };
}

const ORDER: AvroSample = {
  name: "order",
  schema: record("shop.Order", {
    id: "string",
    placedAt: { type: "long", logicalType: "timestamp-millis" },
    state: { type: "enum", name: "State", symbols: ["NEW", "PAID", "SHIPPED"] },
    customer: record("Customer", { id: "long", name: "string", email: ["null", "string"] }),
    items: {
      type: "array",
      items: record("Item", { sku: "string", count: "int", price: "double" }),
    },
    labels: { type: "map", values: "string" },
    note: ["null", "string"],
    isGift: "boolean",
  }),
  valueAt: (index) => ({
    id: `7d444840-9dc0-11d1-b245-5ffdce74f${100 + index}`,
    placedAt: 1_760_000_000_000 + index,
    state: "PAID",
    customer: { id: 1000 * index, name: "Zoë Müller", email: `customer${index}@example.com` },
    items: [1, 2, 3, 4, 5].map((count) => ({
      sku: `SKU-${index}-000${count}`,
      count,
      price: 9.99,
    })),
    labels: { channel: "web", campaign: "autumn-sale", region: "eu-central" },
    note:
      index % 2 === 0 ? null : "Please leave the parcel with the neighbour if we are not at home.",
    isGift: false,
  }),
};

const COLUMNS = Array.from({ length: 12 }, (_, index) => `column_${index}`);
const columns = (cell: (index: number) => unknown): Record<string, unknown> =>
  Object.fromEntries(COLUMNS.map((name, index) => [name, cell(index)]));

const CHANGE: AvroSample = {
  name: "database change",
  schema: record("db.Envelope", {
    before: [
      "null",
      record(
        "Row",
        columns((at) => ["null", at % 2 === 0 ? "long" : "string"]),
      ),
    ],
    after: ["null", "Row"],
    source: record("Source", { connector: "string", table: "string", lsn: ["null", "long"] }),
    op: "string",
    ts_ms: ["null", "long"],
  }),
  valueAt: (index) => ({
    before: columns((at) => (at % 2 === 0 ? at * index : `old value ${index}`)),
    after: columns((at) => (at % 2 === 0 ? at + index : `new value ${index}`)),
    source: { connector: "postgresql", table: "customers", lsn: 24_023_128 + index },
    op: "u",
    ts_ms: 1_760_000_000_000 + index,
  }),
};

const REVERSED: AvroSample = {
  ...ORDER,
  name: "order, properties reversed",
  valueAt: (index) => Object.fromEntries(Object.entries(ORDER.valueAt(index)).reverse()),
};

export const AVRO_SAMPLES: readonly AvroSample[] = [ORDER, CHANGE, REVERSED];
