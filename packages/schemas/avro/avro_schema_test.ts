// Parsing and printing Avro. `scripts/run.ts schema-peers avro` compares both with Java's library.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { parseSchema, type SchemaSource } from "../mod.ts";
import { avroPair } from "../testing/avro_generator.ts";
import { Dice } from "../testing/dice.ts";
import { checkInvariants, rejection } from "../testing/verdicts.ts";

const test = suite("Avro schemas");

const avro = (text: string): SchemaSource => ({ type: "AVRO", text });
const printed = (text: string): string => parseSchema(avro(text)).text;
const record = (fields: string): string => `{"type":"record","name":"R","fields":[${fields}]}`;

test("a primitive in an object is shortened (Redpanda 4970)", () => {
  assert.is(printed('{"type": "string"}'), '"string"');
  const annotated = '{"type":"string","avro.java.string":"String"}';
  assert.is(printed(annotated), annotated);
});

test("inherited namespaces are omitted (Redpanda 11912)", () => {
  const inner = (naming: string): string => `{"type":"fixed",${naming},"size":1}`;
  const outer = (naming: string, use: string): string =>
    `{"type":"record","name":"R","namespace":"a.b","fields":[` +
    `{"name":"x","type":${inner(naming)}},{"name":"y","type":"${use}"}]}`;
  for (const naming of ['"name":"F","namespace":"a.b"', '"name":"a.b.F"']) {
    assert.is(printed(outer(naming, "a.b.F")), outer('"name":"F"', "F"));
  }
});

test("attributes are printed in Java's order, and custom ones in their given order", () => {
  const given =
    '{"aliases":["Q"],"z":1,"2":2,"doc":"d","namespace":"n","name":"R","type":"record","fields":' +
    '[{"p":1,"aliases":["b"],"order":"ignore","default":1,"doc":"e","type":"int","name":"a"}]}';
  const expected =
    '{"type":"record","name":"R","namespace":"n","doc":"d","fields":[{"name":"a","type":"int",' +
    '"doc":"e","default":1,"order":"ignore","aliases":["b"],"p":1}],"z":1,"2":2,"aliases":["Q"]}';
  assert.is(printed(given), expected);
});

test("longs stay exact, and doubles are printed as Java does", () => {
  const field = (type: string, value: string): string =>
    record(`{"name":"a","type":${type},"default":${value}}`);
  for (const [type, given, expected] of [
    ['"long"', "9223372036854775807", "9223372036854775807"],
    ['"double"', "1e10", "1.0E10"],
    ['"double"', '"2.50"', "2.5"],
    ['"float"', '"NaN"', '"NaN"'],
    ['["null","string"]', '"a later branch"', '"a later branch"'],
  ] as const) {
    assert.is(printed(field(type, given)), field(type, expected));
  }
});

test("normalized sorts properties and aliases, but not fields or symbols", () => {
  const enumeration = (rest: string): string =>
    `{"type":"enum","name":"E","symbols":["B","A"],${rest}}`;
  const schema = parseSchema(avro(enumeration('"y":{"b":1,"a":2},"x":0,"aliases":["Q","P"]')));
  assert.is(schema.normalized(), enumeration('"x":0,"y":{"a":2,"b":1},"aliases":["P","Q"]'));
});

test("types of references are printed by name, also those of indirect references", () => {
  const dependencies = [
    { name: "geo.Zip", text: '{"type":"fixed","name":"geo.Zip","size":5}' },
    {
      name: "geo.Address",
      text: '{"type":"record","name":"geo.Address","fields":[{"name":"zip","type":"Zip"}]}',
    },
  ];
  const text = record('{"name":"a","type":"geo.Address"},{"name":"b","type":"geo.Zip"}');
  assert.is(parseSchema({ ...avro(text), dependencies }).text, text);
  const union = parseSchema({ ...avro('["geo.Address","geo.Zip"]'), dependencies });
  assert.equal(union.recordNames, ["geo.Address", "geo.Zip"]);
  const incomplete = { ...avro(text), dependencies: dependencies.slice(1) };
  assert.match(rejection(incomplete), 'Reference "geo.Address": Invalid field geo.Address.zip');
});

test("names and defaults are checked only in new schemas", () => {
  for (const field of ['{"name":"a-b","type":"int"}', '{"name":"a","type":"int","default":null}']) {
    assert.match(rejection(avro(record(field))), "Invalid field R.a");
    assert.is(parseSchema(avro(record(field)), { strict: false }).text, record(field));
  }
});

test("errors name the field and the problem", () => {
  const fixed = (size: number): string => `{"type":"fixed","name":"F","size":${size}}`;
  for (const [text, expected] of [
    [record('{"name":"a","type":"Missing"}'), 'field R.a: unknown type "Missing"'],
    [record('{"name":"a"}'), 'field R.a: "type" is missing'],
    [record('{"name":"a","type":["int","int"]}'), 'field R.a: the union has "int" twice'],
    [record('{"name":"a","type":[["int"]]}'), "field R.a: a union may not directly contain"],
    [record('{"name":"a","type":"int","default":2147483648}'), "2147483648 is not a value of"],
    [record('{"name":"a","type":"int"},{"name":"a","type":"int"}'), 'two fields named "a"'],
    [record(`{"name":"a","type":${fixed(1)}},{"name":"b","type":${fixed(2)}}`), "fixed F: the"],
    [fixed(-1), 'fixed F: "size" must be an integer'],
    ['{"type":"enum","name":"E","symbols":["A"],"default":"B"}', 'enum E: the default "B"'],
    ['{"type":\n"int",}', "Invalid JSON at line 2, column 7"],
    ['syntax = "proto3";', "Invalid JSON at line 1, column 1"],
  ] as const) {
    assert.match(rejection(avro(text)), expected);
  }
});

test("a default that contains itself is rejected", () => {
  const text = record('{"name":"a","type":"R","default":{}}');
  assert.match(rejection(avro(text)), "nested more than");
});

test("generated schemas print stably; damaged ones do too, or throw InvalidSchema", () => {
  let valid = 0;
  for (let seed = 1; seed <= 60; seed++) {
    const [text] = avroPair(seed);
    if (checkInvariants(avro(text))) valid++;
    const dice = new Dice(seed);
    for (let i = 0; i < 5; i++) checkInvariants(avro(dice.damaged(text)));
  }
  assert.ok(valid > 50, `${valid} valid schemas`);
});

test.run();
