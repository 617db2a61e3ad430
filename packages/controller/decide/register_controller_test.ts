// A controller is made known once for each of its lives.

import { nodeId } from "@odradek/base";
import { imageOf, uuidOf } from "@odradek/metadata/testing/image_of";
import { suite } from "uvu";
import * as assert from "uvu/assert";
import { freshFeatures } from "./bootstrap.ts";
import { decideRegisterController, decideUnregisterController } from "./register_controller.ts";

const test = suite("decideRegisterController");

const command = {
  controllerId: nodeId(1),
  incarnationId: uuidOf(1),
  endpoints: [{ name: "CONTROLLER", host: "c", port: 9093, securityProtocol: 0 }],
  features: [{ name: "metadata.version", minSupportedVersion: 7, maxSupportedVersion: 25 }],
};

test("decideRegisterController tells who it is, where, and what it supports", () => {
  const { records } = decideRegisterController(imageOf([]), command);
  const image = imageOf(records);
  assert.equal(image.controllers.get(nodeId(1)), {
    id: nodeId(1),
    incarnationId: uuidOf(1),
    endpoints: command.endpoints,
    features: new Map([["metadata.version", { min: 7, max: 25 }]]),
  });
});

test("decideRegisterController has nothing to say twice of one incarnation", () => {
  const image = imageOf(decideRegisterController(imageOf([]), command).records);
  assert.equal(decideRegisterController(image, command).records, []);
  const again = { ...command, incarnationId: uuidOf(2) };
  const next = imageOf(decideRegisterController(image, again).records, image);
  assert.is(next.controllers.get(nodeId(1))?.incarnationId, uuidOf(2));
  assert.is(next.controllers.size, 1);
});

test("decideUnregisterController removes a registered controller that is no voter", () => {
  const { records } = decideRegisterController(imageOf([]), command);
  const image = imageOf([...freshFeatures(33), ...records]);
  const [one, two] = [nodeId(1), nodeId(2)];
  const removal = decideUnregisterController(image, one, [two]).records;
  assert.is(imageOf(removal, image).controllers.size, 0);
  assert.throws(() => decideUnregisterController(image, one, [one]), /is a voter/);
  assert.throws(() => decideUnregisterController(image, two, []), /not currently registered/);
  const older = imageOf([...freshFeatures(32), ...records]);
  assert.throws(() => decideUnregisterController(older, one, []), /needs metadata.version 4.4-IV2/);
});

test.run();
