// The Protobuf serde never changes a value silently.

import { create, type DescField, type DescMessage, ScalarType } from "@bufbuild/protobuf";
import { DurationSchema, FeatureSet_FieldPresence } from "@bufbuild/protobuf/wkt";
import { parseSchema } from "@odradek/schemas";
import { Dice } from "@odradek/schemas/testing/dice";
import { OPTIONS_FILE, protobufSchema } from "@odradek/schemas/testing/protobuf_generator";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { ofType } from "../framing.ts";
import { protobuf } from "../mod.ts";
import { MemoryRegistry, ORDERS } from "../testing/memory_registry.ts";
import {
  DOUBLES,
  isNearestFloat,
  LONGS,
  RoundTrips,
  STRINGS,
  seeds,
} from "../testing/round_trips.ts";

const test = suite("Protobuf values");

const SCALARS: Partial<Record<ScalarType, readonly unknown[]>> = {
  [ScalarType.STRING]: STRINGS,
  [ScalarType.BOOL]: [true, false],
  [ScalarType.BYTES]: [Buffer.of(0, 255)],
  [ScalarType.DOUBLE]: DOUBLES,
  [ScalarType.FLOAT]: [1.5, Number.NaN],
  [ScalarType.INT64]: LONGS,
  [ScalarType.SINT64]: LONGS,
  [ScalarType.UINT64]: [0n, 2n ** 64n - 1n],
  [ScalarType.FIXED64]: [1n, 2n ** 63n],
};

/** Returns undefined if the value gets too large, as it does if a message requires itself. */
function messageValue(root: DescMessage, dice: Dice): Record<string, unknown> | undefined {
  let stepsLeft = 40;
  const scalar = (type: ScalarType): unknown => dice.pick(SCALARS[type] ?? [0, 1, 2 ** 31 - 1]);
  const item = (field: DescField): unknown => {
    if (field.message !== undefined) return message(field.message);
    return field.enum === undefined ? scalar(field.scalar) : dice.pick(field.enum.values).number;
  };
  const member = (one: DescMessage["members"][number]): unknown => {
    if (one.kind === "oneof") {
      const field = dice.pick(one.fields);
      return { case: field.localName, value: item(field) };
    }
    if (one.fieldKind === "list") return dice.some(2, () => item(one));
    if (one.fieldKind !== "map") return item(one);
    return Object.fromEntries(dice.some(2, () => [scalar(one.mapKey), item(one)]));
  };
  const message = ({ members }: DescMessage): Record<string, unknown> => {
    const present = members.filter((one) => isRequired(one) || !dice.oneIn(4));
    if (--stepsLeft < 0) return {};
    return Object.fromEntries(present.map((one) => [one.localName, member(one)]));
  };
  const value = message(root);
  return stepsLeft < 0 ? undefined : value;
}

function isRequired(member: DescMessage["members"][number]): boolean {
  return member.kind === "field" && member.presence === FeatureSet_FieldPresence.LEGACY_REQUIRED;
}

test("a generated value is rejected or read back equal", async () => {
  const trips = new RoundTrips((given, read, same) => {
    const isList = (one: unknown) => Array.isArray(one) || ArrayBuffer.isView(one);
    if ([given, read].every(isList) && [given, read].some(ArrayBuffer.isView)) {
      return same([...(given as unknown[])], [...(read as unknown[])]);
    }
    const isSpelled = typeof given === "string" && typeof read === "number" && /^\d+\./.test(given);
    return given === null || (isSpelled ? same(Number(given), read) : isNearestFloat(given, read));
  });
  for (const seed of seeds(8)) {
    const source = { text: protobufSchema(seed), dependencies: [OPTIONS_FILE] };
    const schema = ofType("PROTOBUF", parseSchema({ type: "PROTOBUF", ...source }));
    const [dice, server] = [new Dice(seed), new MemoryRegistry()];
    const registry = server.client();
    for (const type of schema.recordNames.flatMap(
      (name) => schema.registry.getMessage(name) ?? [],
    )) {
      const value = messageValue(type, dice);
      if (value === undefined || type.fields.length === 0) continue;
      const serde = protobuf(registry, type, { unknownProperties: "error" });
      await trips.check(serde, dice, { value, expected: create(type, value) });
    }
    assert.not(server.warnings.some(({ code }) => code === "ODRADEK_MESSAGE_INDEXES"));
  }
  trips.assertBothOutcomes();
});

test("an unknown property is an error", () => {
  const serde = protobuf(new MemoryRegistry().client(), DurationSchema);
  assert.throws(() => serde.encode({ secs: 1n } as never, ORDERS), /secs: .* has no such field/);
});

test.run();
