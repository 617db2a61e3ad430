// The choice of the backup coordinator, and the brokers that cannot work for it.

import type { NodeId } from "@odradek/base";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import type { BrokerImage } from "../image.ts";
import { BACKUP_FEATURE, FOLDER_STORE } from "../tiering/registered_store.ts";
import { backupCoordinatorId, backupProblemOf } from "./brokers.ts";

const test = suite("backup brokers");

/** Broker 0 is fenced. A store of 0 stands for a broker without backups. */
function imageOf(...stores: number[]) {
  const brokers = stores.map((max, id) => {
    const features: BrokerImage["features"] = new Map(
      max ? [[BACKUP_FEATURE, { min: 0, max }]] : [],
    );
    return [id as NodeId, { id, isFenced: id === 0, features } as BrokerImage] as const;
  });
  return { brokers: new Map(brokers) };
}

test("the coordinator is the first live broker with backups", () => {
  assert.is(backupCoordinatorId(imageOf(7, 0, 7, 7)), 2);
  assert.is(backupCoordinatorId(imageOf(7, 0)), Infinity);
});

test("a broker must have backups and the coordinator's store", () => {
  const image = imageOf(7, 7, 0, 8, FOLDER_STORE, FOLDER_STORE);
  const problemOf = (id: number, coordinator: number) =>
    backupProblemOf(image, id as NodeId, coordinator as NodeId);
  assert.is(problemOf(0, 1), undefined);
  assert.is(problemOf(4, 4), undefined);
  assert.match(problemOf(2, 1) ?? "", /Broker 2 takes no backups/);
  assert.match(problemOf(3, 1) ?? "", /do not share/);
  assert.match(problemOf(5, 4) ?? "", /do not share/);
});

test.run();
