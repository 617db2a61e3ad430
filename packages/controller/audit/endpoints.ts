// Audits changes of metadata on the controller, which alone knows their outcome. The context of a
// forwarded request has the principal, address and client id of the original client.

import type { ClusterImage } from "@odradek/metadata";
import type { ResolvedConfig } from "@odradek/metadata/configs/mod";
import { auditView } from "@odradek/metadata/configs/redaction/audit_view";
import type { Endpoint, Logger, Principal } from "@odradek/network";
import { audited } from "@odradek/network/audit/endpoints";
import { TokenHmacs } from "@odradek/network/security/token_hmacs";
import type { Controller } from "../controller.ts";
import { CLUSTER_RULES } from "./cluster_rules.ts";
import { SECURITY_RULES } from "./security_rules.ts";

interface ControllerAuditServices {
  readonly controller: Pick<Controller, "isActive">;
  readonly quorum: { readonly image: () => ClusterImage };
  readonly config: ResolvedConfig;
  readonly logger: Logger;
}

/** `principal` replaces that of the connection. */
export function auditedOnController(
  { controller, quorum, config, logger }: ControllerAuditServices,
  endpoints: readonly Endpoint[],
  principal?: Principal,
): Endpoint[] {
  const hmacs = new TokenHmacs(config.value("delegation.token.secret.key") ?? "");
  return audited(endpoints, {
    rules: { ...CLUSTER_RULES, ...SECURITY_RULES },
    logger,
    principal,
    isStandby: () => !controller.isActive,
    view() {
      const image = quorum.image();
      const tokenId = (hmac: Uint8Array) => hmacs.find(hmac, image.delegationTokens)?.tokenId;
      return { ...auditView(image), tokenId };
    },
  });
}
