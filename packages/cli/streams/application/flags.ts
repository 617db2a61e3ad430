// The flags of `streams-application-reset`, and their valid combinations.

import { Failure } from "../../failure.ts";
import {
  type GroupsContext,
  type GroupsFlags,
  RESET_FORMS,
  type ResetForm,
  spelling,
} from "../../groups/flags.ts";

export interface ApplicationFlags extends Pick<GroupsFlags, ResetForm | "dryRun" | "json"> {
  readonly applicationId: string;
  readonly inputTopics?: readonly string[];
  readonly intermediateTopics?: readonly string[];
  readonly internalTopics?: readonly string[];
  /** The deprecated name of --command-config. */
  readonly configFile?: string;
  readonly force?: boolean;
  readonly allowPartial?: boolean;
}

export interface ApplicationContext extends GroupsContext {
  readonly flags: ApplicationFlags;
}

/** Throws Failure if flags conflict. */
export function checkApplicationFlags(flags: ApplicationFlags): void {
  if (flags.applicationId === "") throw new Failure("--application-id must not be empty");
  const forms = RESET_FORMS.filter((name) => flags[name] !== undefined).map(spelling);
  if (forms.length > 1) throw new Failure(`Use only one of ${forms.join(", ")}`);
  // Otherwise the command would delete the application's state and leave its offsets unchanged.
  if (forms.length === 1 && (flags.inputTopics ?? []).length === 0) {
    throw new Failure(`${forms[0]} requires --input-topics`);
  }
  const both = flags.inputTopics?.find((topic) => flags.intermediateTopics?.includes(topic));
  if (both !== undefined) {
    throw new Failure(`Topic ${both} is in both --input-topics and --intermediate-topics`);
  }
}
