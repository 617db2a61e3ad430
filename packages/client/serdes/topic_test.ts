// What a topic makes of its serdes, and which arguments it refuses.

import { suite } from "uvu";
import * as assert from "uvu/assert";
import { bytes, json, type SerdeContext, text } from "./serde.ts";
import { type TopicSerdes, topic, topicsByName } from "./topic.ts";

const test = suite("serdes/topic");

const about: SerdeContext = { topic: "t", isKey: false, headers: [] };

test("topic reads keys as text and values as bytes by default", () => {
  const { name, key, value } = topic("t");
  assert.equal([name, key, value], ["t", text, bytes]);
});

test("json and text read what they write", () => {
  const order = { id: 7, items: ["chair", "Tisch — groß"] };
  const written = json<typeof order>().encode(order, about) as string;
  assert.equal(json().decode(new TextEncoder().encode(written), about), order);
  assert.is(text.decode(new TextEncoder().encode("\ufeffgrün"), about), "\ufeffgrün");
});

test("topic refuses by name what is no topic", () => {
  const half = { value: { encode: String } } as unknown as TopicSerdes<string, string>;
  assert.throws(() => topic(""), /^Invalid topic "": expected a non-empty string$/);
  assert.throws(() => topic("t", half), /^Invalid value .*: expected a serde, such as text/);
  const twice = [topic("t"), topic("t")];
  assert.throws(() => topicsByName(twice), /expected no duplicate topics$/);
  assert.throws(() => topicsByName("t" as never), /expected topic\(name\), or an array of them$/);
});

test.run();
