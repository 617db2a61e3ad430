// The coordinators that a broker runs, and that FindCoordinator can find.

import type { CoordinatorKind } from "../coordinators/kinds.ts";
import { SHARE_STATE } from "../features/share/coordinator/kind.ts";
import { GROUPS } from "../groups/coordinator_kind.ts";
import { TRANSACTIONS } from "../transactions/coordinator_kind.ts";

export const COORDINATOR_KINDS: readonly CoordinatorKind[] = [GROUPS, TRANSACTIONS, SHARE_STATE];
