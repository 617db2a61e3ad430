// Passwords in flags and files, as editors and templates leave them.

import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { inTemporaryDirectory } from "@odradek/log/testing/temporary";
import { scramCredential as firstUser } from "@odradek/node/formatting/first_users";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { scramCredential } from "../configs/scram.ts";
import { MemoryTerminal } from "../testing/memory_terminal.ts";
import { readPassword } from "./password.ts";

const test = suite("flags/password");

const messageOf = (error: Error): string => error.message;

test("readPassword ends the line at any line break, and rejects whitespace around it", () =>
  inTemporaryDirectory(async (folder) => {
    const file = join(folder, "password");
    const read = async (text: string, isVerbatim = false) => {
      await writeFile(file, text);
      return await readPassword({ file, of: "a", isVerbatim }, new MemoryTerminal()).catch(
        messageOf,
      );
    };
    for (const end of ["", "\n", "\r\n", "\r", "\rmore\r"]) {
      assert.is(await read(`a b${end}`), "a b");
    }
    for (const text of ["ab \n", "ab\t", " ab", "ab\u00a0"]) {
      assert.match((await read(text)) ?? "", /begins or ends with whitespace; remove it/);
    }
    assert.is(await read("ab \n", true), "ab ");
    assert.match((await read("${PW}\n")) ?? "", /contains a placeholder/);
  }));

test("a placeholder becomes a SCRAM password only with verbatim=true", async () => {
  const options = { user: "a", terminal: new MemoryTerminal() };
  const altered = (text: string) =>
    scramCredential("SCRAM-SHA-256", text, options).then(() => "accepted", messageOf);
  assert.match(await altered("[password=${PW}]"), /contains a placeholder .* verbatim=true/);
  assert.is(await altered("[password=${PW},verbatim=true]"), "accepted");
  assert.is(await altered("[verbatim=true,password=${PW},iterations=4096]"), "accepted");
  assert.throws(() => firstUser("SCRAM-SHA-256=[name=a,password=${PW}]"), /a placeholder/);
  firstUser("SCRAM-SHA-256=[name=a,password=${PW},verbatim=true]");
});

test.run();
