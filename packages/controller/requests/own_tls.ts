// A request that is sent directly to a controller has not passed the TLS validation of a broker.
// The controller validates changes of its own settings; it cannot read the files of other nodes.

import { type NodeId, reason } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE } from "@odradek/metadata";
import {
  LiveConfig,
  type ResolvedConfig,
  referring,
  withAlteredTls,
} from "@odradek/metadata/configs/mod";
import type { ThreadTls } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type { AlterConfigsCommand, AlteredResource } from "../decide/alter_configs.ts";

export interface TlsNode {
  readonly nodeId: NodeId;
  /** The static configuration. */
  readonly config: ResolvedConfig;
  readonly tls: Pick<ThreadTls<ResolvedConfig>, "check">;
}

/** Returns the command, with this node's resource rejected if its TLS settings would not apply. */
export async function withTlsCheck(
  command: AlterConfigsCommand,
  { nodeId, config, tls }: TlsNode,
  image: ClusterImage,
): Promise<AlterConfigsCommand> {
  const { resources, isReplacement, refusalOf } = command;
  const own = resources.find(
    ({ resourceType, resourceName }) =>
      resourceType === CONFIG_RESOURCE.broker && resourceName === String(nodeId),
  );
  if (own === undefined) return command;
  // No file is read for a client that is not authorized.
  const refusal = refusalOf(own) ?? (await validate(own.configs));
  return { ...command, refusalOf: (one) => (one === own ? refusal : refusalOf(one)) };

  async function validate(configs: AlteredResource["configs"]): Promise<Refusal | undefined> {
    try {
      const live = new LiveConfig(config, nodeId);
      live.follow(image);
      const change = withAlteredTls(live.current, configs, isReplacement);
      // Only brokers resolve the references of a request.
      if (change === undefined || hasReferences(change.config)) return undefined;
      await tls.check(change.config, change.keys);
      return undefined;
    } catch (error) {
      return error instanceof Refusal ? error : new Refusal("INVALID_REQUEST", reason(error));
    }
  }
}

function hasReferences({ dynamic }: ResolvedConfig): boolean {
  return referring(dynamic.broker.values()).length > 0;
}
