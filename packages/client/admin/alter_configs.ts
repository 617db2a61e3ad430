// Alters configurations key by key (KIP-339), and lists what has one.

import { IncrementalAlterConfigs } from "@odradek/protocol/messages/incremental_alter_configs";
import { ListConfigResources } from "@odradek/protocol/messages/list_config_resources";
import type { Connections } from "../cluster/connections.ts";
import { validateOnlyNames } from "../options/admin_names.ts";
import { checkOptions, type OptionNames } from "../options/check_options.ts";
import { noAnswer, refusalOf, throwIfRefused } from "../refused.ts";
import { type ConfigResource, RESOURCE_TYPES, targetKey, targetOf } from "./configs.ts";
import { isNotYetDone, type Outcome, settle } from "./outcome.ts";

/** Changes to the configuration of one resource, by key. */
export interface ConfigChange extends ConfigResource {
  readonly set?: Readonly<Record<string, string>>;
  /** Keys to reset to their defaults. */
  readonly unset?: readonly string[];
  /** Comma-separated entries to add to list-valued keys. */
  readonly append?: Readonly<Record<string, string>>;
  /** Comma-separated entries to remove from list-valued keys. */
  readonly subtract?: Readonly<Record<string, string>>;
}

export interface AlterOptions {
  /** Validates the request without changing anything. Default: false. */
  readonly validateOnly?: boolean;
}

const CHANGE: OptionNames<ConfigChange> = {
  of: "a change in alterConfigs()",
  known: { type: true, name: true, set: true, unset: true, append: true, subtract: true },
  foreign: { configEntries: "set", configs: "set", delete: "unset" },
};

const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3];

/** Each change is made as a whole or not at all. */
export function alterConfigs(
  cluster: Connections,
  changes: readonly ConfigChange[],
  options: AlterOptions = {},
): Promise<Map<ConfigChange, Outcome<true>>> {
  const names = validateOnlyNames("alterConfigs()");
  const { validateOnly = false } = checkOptions(options, names);
  for (const one of changes) checkOptions(one, CHANGE);
  const ask = async (items: readonly ConfigChange[]) => {
    const outcomes = new Map<ConfigChange, Outcome<true>>();
    for (const [target, some] of Map.groupBy(items, targetKey)) {
      const { responses } = await cluster.ask(targetOf(cluster, target), IncrementalAlterConfigs, {
        resources: some.map((change) => ({
          resourceType: RESOURCE_TYPES[change.type],
          resourceName: change.name,
          configs: operationsOf(change),
        })),
        validateOnly,
      });
      for (const change of some) {
        const told = responses.find(({ resourceType, resourceName }) =>
          resourceType === RESOURCE_TYPES[change.type] && resourceName === change.name
        );
        const refusal = told === undefined
          ? noAnswer()
          : refusalOf(told.errorCode, told.errorMessage);
        outcomes.set(change, refusal ?? true);
      }
    }
    return outcomes;
  };
  return settle(cluster, { items: changes, ask, passes: isNotYetDone });
}

function operationsOf({ set = {}, unset = [], append = {}, subtract = {} }: ConfigChange) {
  const some = (values: Readonly<Record<string, string>>, configOperation: number) =>
    Object.entries(values).map(([name, value]) => ({ name, value, configOperation }));
  return [
    ...some(set, SET),
    ...unset.map((name) => ({ name, value: null, configOperation: DELETE })),
    ...some(append, APPEND),
    ...some(subtract, SUBTRACT),
  ];
}

/** The resources of these types that have a configuration (KIP-1142). */
export function listConfigResources(
  cluster: Connections,
  types: readonly ConfigResource["type"][],
): Promise<ConfigResource[]> {
  return cluster.persist(async () => {
    const answer = await cluster.ask("any", ListConfigResources, (version) =>
      version === 0 ? {} : { resourceTypes: types.map((type) => RESOURCE_TYPES[type]) });
    throwIfRefused(answer.errorCode);
    return answer.configResources.flatMap(({ resourceType, resourceName: name }) => {
      const type = types.find((one) => RESOURCE_TYPES[one] === resourceType);
      return type === undefined ? [] : [{ type, name }];
    });
  });
}
