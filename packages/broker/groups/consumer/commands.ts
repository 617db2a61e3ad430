// The commands, queries and replies of consumer groups.

import type { ConsumerGroupDescribe } from "@odradek/protocol/messages/consumer_group_describe";
import type {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from "@odradek/protocol/messages/consumer_group_heartbeat";
import type { ResponseDraft } from "@odradek/protocol/schema/mod";

export interface ConsumerHeartbeatCommand {
  readonly type: "consumerHeartbeat";
  /** The handler has validated it, and generated the member id if version 0 left it empty. */
  readonly request: ConsumerGroupHeartbeatRequest;
  readonly clientId: string;
  /** `/` and the address. */
  readonly clientHost: string;
}

export interface ConsumerHeartbeatReply extends ConsumerGroupHeartbeatResponse {
  /** Patterns that the handler is to resolve, since only it can apply the caller's ACLs. */
  readonly patternsToResolve?: readonly string[] | undefined;
}

export interface PatternsResolvedCommand {
  readonly type: "patternsResolved";
  readonly groupId: string;
  /** The end offset of the metadata that the patterns were matched against. */
  readonly metadataEndOffset: number;
  /** `topics` is sorted; null: matching has failed, and the previous result stays. */
  readonly matches: readonly {
    readonly pattern: string;
    readonly topics: readonly string[] | null;
  }[];
}

export interface DescribeConsumerGroupQuery {
  readonly type: "describeConsumerGroup";
  readonly groupId: string;
  /** The enabled assignors; the first is the default. */
  readonly assignors: readonly string[];
}

export type DescribedConsumerGroup = ResponseDraft<typeof ConsumerGroupDescribe>["groups"][number];

export interface ConsumerReplies {
  readonly consumerHeartbeat: ConsumerHeartbeatReply;
  readonly patternsResolved: { readonly errorCode: number };
  /** Topic names are empty: a query has no metadata. */
  readonly describeConsumerGroup: DescribedConsumerGroup;
}
