// The options of a cluster that is formatted with dynamic voters (kraft.version 1).

import { nodeId } from "@odradek/base";
import { freshFeatures } from "@odradek/controller/decide/bootstrap";
import { uuidOf } from "@odradek/metadata/testing/image_of";
import { CONTROLLER_PORT, hostOf } from "../properties.ts";
import { addressOf, type ControlPlaneOptions } from "./control_plane.ts";

export function dynamic(
  controllers: readonly number[],
  brokers: readonly number[],
): ControlPlaneOptions {
  const voters = controllers.map((id) => ({
    id: nodeId(id),
    directoryId: uuidOf(id),
    endpoints: [{ name: "CONTROLLER", host: hostOf(id), port: CONTROLLER_PORT }],
  }));
  const isFormatted = new Set<number>();
  return {
    controllers,
    brokers,
    settings: {
      "controller.quorum.voters": undefined,
      "controller.quorum.bootstrap.servers": controllers.map(addressOf).join(),
      "controller.quorum.auto.join.enable": true,
    },
    firstOf: (id) => {
      if (!controllers.includes(id) || isFormatted.has(id)) return undefined;
      isFormatted.add(id);
      return { records: freshFeatures(), voters: () => voters, directoryId: uuidOf(id) };
    },
  };
}
