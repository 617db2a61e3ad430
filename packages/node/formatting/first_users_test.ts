// The first users of a cluster: what the log keeps of them, and what is wrong with a file.

import { readNodeConfig } from "@odradek/metadata/configs/mod";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { readFirstUsers, scramCredential } from "./first_users.ts";

const test = suite("formatting/first users");

test("scramCredential keeps keys, and never the password (RFC 7677, section 3)", () => {
  const record = scramCredential(
    `SCRAM-SHA-256=[name=user,password=pencil,salt="W22ZaJ0SNY7soEsUEjb6gQ=="]`,
  );
  assert.is(record.type, "UserScramCredentialRecord");
  if (record.type !== "UserScramCredentialRecord") return;
  assert.equal([record.name, record.mechanism, record.iterations], ["user", 1, 4096]);
  assert.is(record.storedKey.toBase64(), "WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=");
  assert.is(record.serverKey.toBase64(), "wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU=");
});

async function namesIn(text: string | undefined, encoding?: BufferEncoding): Promise<string> {
  const { node } = readNodeConfig({
    environment: {},
    overrides: ["odradek.format.scram.file=/users"],
  });
  const bytes = text === undefined ? undefined : Buffer.from(text, encoding);
  const read = readFirstUsers(node, { readWhole: () => Promise.resolve(bytes) });
  return await read.then(
    (users) => users.map((one) => ("name" in one ? one.name : "")).join(),
    (error: Error) => error.message,
  );
}

test("readFirstUsers takes one user from each line", async () => {
  const lines = [
    "# first",
    "SCRAM-SHA-512=[name=a,password=x]",
    "",
    "SCRAM-SHA-256=[name=b,password=y]",
  ];
  assert.is(await namesIn(lines.join("\r\n")), "a,b");
  assert.is(
    await namesIn(undefined),
    'Cannot use odradek.format.scram.file: "/users" does not exist',
  );
  const few = "SCRAM-SHA-256=[name=a,iterations=100,password=secret]";
  const problem = await namesIn(few);
  assert.match(
    problem,
    "user 1: The 'iterations' value must be >= 4096 for add-scram using SCRAM_",
  );
  assert.not.match(problem, "secret");
});

test("readFirstUsers reads UTF-16, and rejects a password that is not Unicode", async () => {
  const line = "SCRAM-SHA-256=[name=a,password=Müller]";
  assert.is(await namesIn(`\uFEFF${line}`, "utf16le"), "a");
  assert.match(await namesIn(line, "latin1"), '"/users": it is not valid UTF-8');
});

test.run();
