// Applies a record of the metadata log to the image. That is the only way in which the image
// changes: on the active controller, on standbys, on brokers, after a restart and from a snapshot.

import type { MetadataRecord } from "@odradek/protocol/schemas/metadata/mod";
import { unreachable } from "@odradek/base";
import { applyRemoveScramUser, applyScramUser } from "./access/scram_users.ts";
import { applyDelegationToken, applyRemoveDelegationToken } from "./access/tokens.ts";
import { applyAcl, applyRemoveAcl } from "./apply/acls.ts";
import {
  applyBrokerRegistrationChange,
  applyFencing,
  applyRegisterBroker,
  applyRegisterController,
  applyUnregisterBroker,
  applyUnregisterController,
} from "./apply/brokers.ts";
import { applyClientQuota } from "./apply/client_quotas.ts";
import { applyConfig, applyFeatureLevel, applyProducerIds } from "./apply/settings.ts";
import {
  applyClearElr,
  applyPartitions,
  applyRemoveTopic,
  applyTopic,
} from "./apply/topics.ts";
import type { ClusterImage } from "./image.ts";
import type { Edit } from "./persistent_map.ts";

/**
 * The image after a record. Throws Fault "corrupt" if the record contradicts the image. An `edit`
 * may change the images that were returned under it.
 */
export function applyRecord(
  image: ClusterImage,
  record: MetadataRecord,
  edit?: Edit,
): ClusterImage {
  switch (record.type) {
    case "TopicRecord":
      return applyTopic(image, record, edit);
    case "PartitionRecord":
    case "PartitionChangeRecord":
      return applyPartitions(image, [record], edit);
    case "RemoveTopicRecord":
      return applyRemoveTopic(image, record);
    case "ClearElrRecord":
      return applyClearElr(image, record);
    case "ConfigRecord":
      return applyConfig(image, record, edit);
    case "FeatureLevelRecord":
      return applyFeatureLevel(image, record);
    case "ProducerIdsRecord":
      return applyProducerIds(image, record);
    case "RegisterBrokerRecord":
      return applyRegisterBroker(image, record);
    case "UnregisterBrokerRecord":
      return applyUnregisterBroker(image, record);
    case "BrokerRegistrationChangeRecord":
      return applyBrokerRegistrationChange(image, record);
    case "FenceBrokerRecord":
      return applyFencing(image, record, true);
    case "UnfenceBrokerRecord":
      return applyFencing(image, record, false);
    case "RegisterControllerRecord":
      return applyRegisterController(image, record);
    case "UnregisterControllerRecord":
      return applyUnregisterController(image, record.controllerId);
    default:
      return applyRest(image, record, edit);
  }
}

type Handled =
  | "TopicRecord"
  | "PartitionRecord"
  | "PartitionChangeRecord"
  | "RemoveTopicRecord"
  | "ClearElrRecord"
  | "ConfigRecord"
  | "FeatureLevelRecord"
  | "ProducerIdsRecord"
  | "RegisterBrokerRecord"
  | "UnregisterBrokerRecord"
  | "BrokerRegistrationChangeRecord"
  | "FenceBrokerRecord"
  | "UnfenceBrokerRecord"
  | "RegisterControllerRecord"
  | "UnregisterControllerRecord";

/** Applies records that are only preserved, and those that change nothing. */
function applyRest(
  image: ClusterImage,
  record: Exclude<MetadataRecord, { readonly type: Handled }>,
  edit: Edit | undefined,
): ClusterImage {
  switch (record.type) {
    case "AccessControlEntryRecord":
      return applyAcl(image, record, edit);
    case "RemoveAccessControlEntryRecord":
      return applyRemoveAcl(image, record.id);
    case "UserScramCredentialRecord":
      return applyScramUser(image, record);
    case "RemoveUserScramCredentialRecord":
      return applyRemoveScramUser(image, record);
    case "ClientQuotaRecord":
      return applyClientQuota(image, record);
    case "DelegationTokenRecord":
      return applyDelegationToken(image, record);
    case "RemoveDelegationTokenRecord":
      return applyRemoveDelegationToken(image, record.tokenId);
    case "NoOpRecord":
    case "ZkMigrationStateRecord":
    // The fold handles transactions: see fold.ts.
    case "BeginTransactionRecord":
    case "EndTransactionRecord":
    case "AbortTransactionRecord":
      return image;
    default:
      return unreachable(record);
  }
}
