// Parsing and printing Protobuf. `scripts/run.ts schema-peers protoc` compares both with protoc.

import { create, toBinary } from "@bufbuild/protobuf";
import { base64Encode } from "@bufbuild/protobuf/wire";
import { FileDescriptorProtoSchema } from "@bufbuild/protobuf/wkt";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parseSchema, type SchemaSource } from "../mod.ts";
import { Dice } from "../testing/dice.ts";
import { OPTIONS_FILE, protobufSchema } from "../testing/protobuf_generator.ts";
import { checkInvariants, parsedOrError, rejection } from "../testing/verdicts.ts";
import { BUILT_IN_TEXTS, WELL_KNOWN_FILES } from "./built_in.ts";
import { indexesOf, messageAt } from "./message_indexes.ts";
import type { ProtobufSchema } from "./protobuf_schema.ts";

const test = suite("Protobuf schemas");

const source = (text: string): SchemaSource => ({
  type: "PROTOBUF",
  text,
  dependencies: [OPTIONS_FILE],
});
const proto3 = (body: string): SchemaSource => source(`syntax = "proto3";\n${body}`);
const parsed = (body: string): ProtobufSchema => parseSchema(proto3(body)) as ProtobufSchema;

test("printing drops comments, spells out type names and puts messages before enums", () => {
  const schema = parsed(`package shop; // orders
    import "confluent/meta.proto";
    enum State { NEW = 0; }
    message Order {
      optional State state = 2; /* first */ map<string, Item> items = 1;
      oneof payment { string card = 3 [(confluent.field_meta).tags = "PII"]; }
    }
    message Item {}`);
  const expected = `syntax = "proto3";
package shop;

import "confluent/meta.proto";

message Order {
  optional .shop.State state = 2;
  map<string, .shop.Item> items = 1;
  oneof payment {
    string card = 3 [(confluent.field_meta) = { tags: "PII" }];
  }
}

message Item {}

enum State {
  NEW = 0;
}
`;
  assert.is(schema.text, expected);
  assert.equal(schema.recordNames, ["shop.Order", "shop.Item"]);
});

test("a descriptor without JSON names prints like its text (Confluent 3477)", () => {
  const field = [{ name: "order_id", number: 1, label: 1, type: 9 }];
  const file = { name: "a.proto", syntax: "proto3", messageType: [{ name: "Order", field }] };
  const bytes = toBinary(FileDescriptorProtoSchema, create(FileDescriptorProtoSchema, file));
  const { text } = parsed("message Order { string order_id = 1; }");
  assert.is(parseSchema(source(base64Encode(bytes))).text, text);
});

test("a map that another registry printed as its entry message is a map", () => {
  const entry = "message TagsEntry { option map_entry = true; string key = 1; int32 value = 2; }";
  const { text } = parsed(`message A { repeated .A.TagsEntry tags = 1; ${entry} }`);
  assert.is(text, parsed("message A { map<string, int32> tags = 1; }").text);
});

test("every built-in file can be imported without a reference (Redpanda 5771)", () => {
  const names = [...WELL_KNOWN_FILES.keys(), ...BUILT_IN_TEXTS.keys()];
  const types = ["google.protobuf.Any", "google.type.PostalAddress", "confluent.type.Decimal"];
  const fields = types.map((type, i) => `${type} f${i} = ${i + 1};`).join(" ");
  const { file } = parsed(
    `${names.map((name) => `import "${name}";`).join(" ")} message A { ${fields} }`,
  );
  assert.equal(
    file.messages[0]?.fields.map(({ message }) => message?.typeName),
    types,
  );
});

test("Protobuf and Avro are not taken for each other (Redpanda 3633)", () => {
  assert.match(rejection({ ...proto3("message A {}"), type: "AVRO" }), "Invalid JSON");
  assert.match(rejection(source('{"type":"string"}')), "Invalid Protobuf at line 1");
});

test("normalized sorts imports and fields, and keeps the index of every message", () => {
  const schema = parsed(`import "google/type/date.proto"; import "confluent/meta.proto";
    message Z { map<int32, bool> b = 2; message Y {} map<int32, bool> a = 1; message X {} }
    message A {}`);
  assert.match(
    schema.normalized(),
    /meta.proto.*date.proto.* a = 1.*message Y.* b = 2.*X.*message A/s,
  );
  for (const text of [schema.text, schema.normalized(), schema.serialized()]) {
    const { file, registry } = parseSchema(source(text)) as ProtobufSchema;
    for (const [name, path] of [
      ["Z", [0]],
      ["Z.Y", [0, 1]],
      ["Z.X", [0, 3]],
      ["A", [1]],
    ] as const) {
      assert.equal(
        indexesOf(registry.getMessage(name) ?? (assert.unreachable(name) as never)),
        path,
      );
      assert.is(messageAt(file, path)?.typeName, name);
    }
  }
  assert.is(messageAt(schema.file, [0, 1], "skipped")?.typeName, "Z.X");
  assert.is(messageAt(schema.file, [2]), undefined);
});

test("a declared map entry stays if a nested message follows it", () => {
  const schema = parsed("message A { map<int32, A> a = 1; message B {} map<int32, A> c = 2; }");
  assert.ok(schema.hasAmbiguousIndexes);
  const { text: withEntries } = parseSchema(source(schema.serialized()));
  assert.equal(withEntries.match(/message \w+|map</g), [
    "message A",
    "message AEntry",
    "message B",
    "map<",
  ]);
  const printed = parseSchema(source(withEntries)) as ProtobufSchema;
  assert.equal([printed.text, printed.withMaps()], [withEntries, schema.text]);
  assert.not(printed.hasAmbiguousIndexes);
  assert.is(printed.serialized(), schema.serialized());
  assert.is(messageAt(printed.file, [0, 1], "declared")?.name, "B");
  assert.is(messageAt(schema.file, [0, 0], "declared")?.name, "B");
  for (const text of [printed.withMaps(), printed.normalized()]) assert.not.match(text, "Entry");
});

test("lines may end with LF, CRLF or CR", () => {
  const lines = ["// head", 'syntax = "proto3";', "message A {} // first", "message B {}"];
  const { text } = parsed("message A {} message B {}");
  for (const end of ["\n", "\r\n", "\r"]) {
    for (const last of ["", "\n"])
      assert.is(parseSchema(source(lines.join(end) + last)).text, text);
    const unclosed = [...lines, 'import "a', '";'].join(end);
    assert.match(rejection(source(unclosed)), "line 5, column 8: the string is not closed");
  }
  assert.is(parsed("message A {} // a stray\r CR\nmessage B {}").text, text);
});

test("references resolve transitively, but only public imports are passed on", () => {
  const inner = { name: "inner.proto", text: 'syntax = "proto3"; message Inner {}' };
  const using = (modifier: string): SchemaSource => ({
    ...proto3('import "outer.proto"; message A { Inner inner = 1; }'),
    dependencies: [inner, { name: "outer.proto", text: `import ${modifier} "inner.proto";` }],
  });
  assert.match(parseSchema(using("public")).text, ".Inner inner = 1;");
  assert.match(rejection(using("")), 'field A.inner: unknown type "Inner"');
  const cycle = [{ name: "outer.proto", text: 'import "outer.proto";' }];
  assert.match(rejection({ ...using(""), dependencies: cycle }), "the imports form a cycle");
});

test("undefined options and unused imports stay in the text, but not in the descriptor", () => {
  const loose = parsed('import "v.proto"; message A { int32 a = 1 [(v.r) = {min: -1}, b = 2]; }');
  assert.match(loose.text, /import "v.proto";.*\[b = 2, \(v.r\) = { min : -1 }\]/s);
  assert.ok(checkInvariants(source(loose.text)));
  assert.is(
    parseSchema(source(loose.serialized())).text,
    parsed("message A { int32 a = 1; }").text,
  );
  assert.match(
    rejection(proto3('import "v.proto"; message A { v.B b = 1; }')),
    'Invalid import "v.proto": add a reference',
  );
});

test("Confluent's options need no import", () => {
  const tagged = 'message A { string a = 1 [(confluent.field_meta) = { tags: ["PII"] }]; }';
  assert.is(
    parsed(tagged).serialized(),
    parsed(`import "confluent/meta.proto"; ${tagged}`).serialized(),
  );
});

test("errors name the field or the line", () => {
  for (const [body, expected] of [
    ["int32 a = 0;", "field A.a: its number is 0"],
    ["int32 a = 19000;", "field A.a: its number is 19000"],
    ["int32 a = 1; int32 b = 1;", "field A.b: field a already has number 1"],
    ["int32 a = 1; string a = 2;", "field A.a: the name is already defined"],
    ["int32 a_b = 1; int32 aB = 2;", 'field A.aB: field a_b already has the JSON name "aB"'],
    ["reserved 1 to 5; int32 a = 5;", "field A.a: number 5 is reserved"],
    ['reserved "a"; int32 a = 1;', "field A.a: the name is reserved"],
    ["required int32 a = 1;", "field A.a: only proto2 has required fields"],
    ["int32 a = 1 [default = 1];", "field A.a: proto3 has no default values"],
    ["map<float, int32> a = 1;", "field A.a: the key of a map must be"],
    ["oneof o {}", "oneof A.o: it is empty"],
    ["enum E { ONE = 1; }", "enum A.E: in proto3, the first value must be 0"],
    ["enum E { X = 0; Y = 0; }", "enum A.E: Y reuses number 0"],
    ['int32 a = 1 [deprecated = "yes"];', "Invalid option deprecated at line 2, column 26"],
    ["int32 a = 1", 'Invalid Protobuf at line 2, column 25: expected ";", found "}"'],
    ["message B { ".repeat(40), "nested more than 32 levels"],
  ] as const) {
    assert.match(rejection(proto3(`message A { ${body} }`)), expected);
  }
});

test("generated schemas print stably; damaged ones do too, or throw InvalidSchema", () => {
  for (let seed = 1; seed <= 12; seed++) {
    const text = protobufSchema(seed);
    assert.ok(checkInvariants(source(text)), rejection(source(text)));
    const dice = new Dice(seed);
    const serialized = parseSchema(source(text)).serialized();
    for (let i = 0; i < 4; i++) {
      checkInvariants(source(dice.damaged(text)));
      const bytes = Buffer.from(serialized, "base64");
      bytes[dice.below(bytes.length)] = dice.below(128);
      const result = parsedOrError(source(bytes.toString("base64")));
      if ("text" in result) assert.ok(checkInvariants(source(result.text)));
    }
  }
});

test.run();
