// A request that is sent directly to a controller has not passed the TLS validation of a broker.
// The controller validates changes of its own settings; it cannot read the files of other nodes.

import { type NodeId, reason } from "@odradek/base";
import { type ClusterImage, CONFIG_RESOURCE } from "@odradek/metadata";
import {
  checkNewBrokerValues,
  LiveConfig,
  type ResolvedConfig,
  referring,
  valuesOf,
  withAlteredTls,
} from "@odradek/metadata/configs/mod";
import type { ThreadTls } from "@odradek/network";
import { Refusal } from "@odradek/protocol/refusal";
import type { AlterConfigsCommand, AlteredResource } from "../decide/alter_configs.ts";

const DELETE = 1;

export interface TlsNode {
  readonly nodeId: NodeId;
  /** The static configuration. */
  readonly config: ResolvedConfig;
  /** Has the dynamic configs in effect, which after a restart are ahead of the committed image. */
  readonly configImage: () => ClusterImage;
  readonly tls: Pick<ThreadTls<ResolvedConfig>, "check">;
}

/** Returns the command, with this node's resource rejected if its TLS settings would not apply. */
export async function withTlsCheck(
  command: AlterConfigsCommand,
  { nodeId, config, configImage, tls }: TlsNode,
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
      live.follow(configImage());
      const change = withAlteredTls(live.current, configs, isReplacement);
      if (change === undefined) return undefined;
      // A forbidden reference must not be resolved: an error could quote its value.
      const set = configs.filter(({ configOperation }) => configOperation !== DELETE);
      checkNewBrokerValues(set, config);
      const altered = await withReferences(change.config);
      await tls.check(altered, change.keys);
      return undefined;
    } catch (error) {
      return error instanceof Refusal ? error : new Refusal("INVALID_REQUEST", reason(error));
    }
  }
}

/** A reference that cannot be resolved makes its key unreadable, which the validation rejects. */
async function withReferences(config: ResolvedConfig): Promise<ResolvedConfig> {
  const texts = referring(config.dynamic.broker.values());
  if (texts.length === 0 || config.lookUp === undefined) return config;
  return config.withDynamic({ ...config.dynamic, found: valuesOf(await config.lookUp(texts)) });
}
