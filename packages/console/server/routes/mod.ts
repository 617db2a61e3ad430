// All routes of the API, by name.

import { ACCESS_ROUTES } from "./access.ts";
import { ACL_PRESET_ROUTES } from "./acl_presets.ts";
import { ASSESSMENT_ROUTES } from "./assessment.ts";
import { BROKER_ROUTES } from "./brokers.ts";
import { CLIENT_ROUTES } from "./clients.ts";
import { CONFIG_ROUTES } from "./configs.ts";
import { DEAD_LETTER_ROUTES } from "./dead_letters.ts";
import { GROUP_ROUTES } from "./groups.ts";
import { OFFSET_RESET_ROUTES } from "./offset_reset.ts";
import { OPERATION_ROUTES } from "./operations.ts";
import { OVERVIEW_ROUTES } from "./overview.ts";
import { PRODUCE_ROUTES } from "./produce.ts";
import { RECORD_DELETION_ROUTES } from "./record_deletion.ts";
import { RECORD_ROUTES } from "./records.ts";
import { SCHEMA_CHANGE_ROUTES } from "./schema_changes.ts";
import { SCHEMA_ROUTES } from "./schemas.ts";
import { TOPIC_ROUTES } from "./topics.ts";
import { TRANSACTION_ROUTES } from "./transactions.ts";

export const ROUTES = {
  ...OVERVIEW_ROUTES,
  ...TOPIC_ROUTES,
  ...CONFIG_ROUTES,
  ...RECORD_ROUTES,
  ...PRODUCE_ROUTES,
  ...RECORD_DELETION_ROUTES,
  ...DEAD_LETTER_ROUTES,
  ...GROUP_ROUTES,
  ...OFFSET_RESET_ROUTES,
  ...BROKER_ROUTES,
  ...OPERATION_ROUTES,
  ...CLIENT_ROUTES,
  ...TRANSACTION_ROUTES,
  ...SCHEMA_ROUTES,
  ...SCHEMA_CHANGE_ROUTES,
  ...ACCESS_ROUTES,
  ...ACL_PRESET_ROUTES,
  ...ASSESSMENT_ROUTES,
};

export type ConsoleRoutes = typeof ROUTES;
