// What a start makes of the directories and marks of an interrupted move.

import { seededRandom, type Uuid } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { SimulatedLog } from "../testing/simulated_log.ts";
import { markPath, type MoveMark, recoverMoves, replicaIdentity } from "./moves.ts";
import { writeTopicId } from "./partition_directory.ts";

const test = suite("recoverMoves");

const TOPIC_ID = "q1Sh-9_ISia_zwGINzRvyQ" as Uuid;
const FUTURE = `/b/t-0.${"a".repeat(32)}-future`;

interface Scene {
  readonly replicas: readonly string[];
  /** The mark in /b, and the replica whose identity it has. */
  readonly mark?: readonly [MoveMark, string];
  readonly logDirectories?: readonly string[];
}

/** Returns what is left in /a and /b, and whether the move starts again. */
function recovered({ replicas, mark, logDirectories = ["/a", "/b"] }: Scene): Promise<string> {
  const bench = new SimulatedLog();
  const { files } = bench;
  const run = async (): Promise<string> => {
    for (const path of ["/a", "/b", ...replicas]) await files.makeDirectory(path);
    for (const path of replicas) {
      await writeTopicId(files, path, TOPIC_ID);
      await files.writeWhole(`${path}/00000000000000000000.log`, Uint8Array.of(1));
    }
    if (mark !== undefined) {
      const identity = new TextEncoder().encode(await replicaIdentity(files, mark[1]));
      await files.writeWhole(markPath({ logDirectory: "/b", name: "t-0" }, mark[0]), identity);
    }
    const ports = { files, random: seededRandom(1), warn: () => undefined };
    const isPartial = logDirectories.length < 2;
    const resumed = await recoverMoves({ ...ports, logDirectories, isPartial });
    const left: string[] = [];
    for (const path of ["/a", "/b"]) {
      for (const { name } of (await files.list(path)) ?? []) left.push(`${path}/${name}`);
    }
    const text = left.join(" ").replaceAll(/\.[0-9a-f]{32}/g, "");
    return resumed.get("/b")?.has("t-0") === true ? `${text}, resumes` : text;
  };
  return bench.settle(run());
}

const MOVING = "/b/.odradek_moving.t-0";
const BOTH = ["/a/t-0", "/b/t-0"];

test("a future directory is deleted only if its replica exists", async () => {
  assert.is(await recovered({ replicas: ["/a/t-0", FUTURE] }), "/a/t-0 /b/t-0-delete, resumes");
  assert.is(await recovered({ replicas: [FUTURE] }), "/b/t-0-stray");
});

test("the mark decides between the source and its copy", async () => {
  const undone = await recovered({ replicas: BOTH, mark: ["moving", "/a/t-0"] });
  assert.is(undone, "/a/t-0 /b/t-0-delete, resumes");
  assert.is(await recovered({ replicas: BOTH, mark: ["moved", "/a/t-0"] }), "/a/t-0-stray /b/t-0");
});

test("a mark decides nothing against another directory of that name", async () => {
  for (const mark of ["moving", "moved"] as const) {
    const scene = { replicas: [...BOTH, "/elsewhere"], mark: [mark, "/elsewhere"] as const };
    const left = mark === "moving" ? `/a/t-0 ${MOVING} /b/t-0` : "/a/t-0 /b/t-0";
    assert.is(await recovered(scene), left);
  }
});

test("without the source's disk, the copy and its mark are left to the broker", async () => {
  const scene = { replicas: BOTH, logDirectories: ["/b"] };
  const doubted = await recovered({ ...scene, mark: ["moving", "/a/t-0"] });
  assert.is(doubted, `/a/t-0 ${MOVING} /b/t-0`);
  const kept = await recovered({ ...scene, mark: ["moved", "/a/t-0"] });
  assert.is(kept, "/a/t-0 /b/.odradek_moved.t-0 /b/t-0");
});

test.run();
