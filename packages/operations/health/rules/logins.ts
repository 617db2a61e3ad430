// A rule about logins that nodes refuse again and again: a client with a wrong password, or a user
// that was never made.

import { COMMANDS, quoted } from "../../commands.ts";
import type { ReportFacts } from "../../diagnosis/facts/facts.ts";
import { type LoggedLine, REFUSED_LOGIN } from "../../diagnosis/facts/logged.ts";
import { parsed } from "../../diagnosis/facts/parsed.ts";
import type { FindingFields } from "../finding.ts";
import type { Rule } from "../rule.ts";
import { counted } from "../../texts.ts";

/** Who mistypes a password once or twice needs no report. */
const LOGINS_MIN = 3;
const HOUR_MS = 3600 * 1000;
/** The number of users above which failures suggest user name guessing. */
const USERS_MANY = 4;
/** Clients choose the names of users. */
const FINDINGS_MAX = 5;

interface RefusedLogin extends LoggedLine {
  readonly host: string;
  /** Absent: the login did not get as far as that. */
  readonly user: string | undefined;
  readonly why: string;
}

export const refusedLogins: Rule = (facts) => {
  const recent = withLeftOut(facts)
    .filter(({ timeMs }) => facts.manifest.createdMs - timeMs < HOUR_MS)
    .flatMap(loginOf);
  const byHost = Map.groupBy(recent, ({ host }) => host);
  const whose = ({ host, user }: RefusedLogin): string => {
    const users = new Set(byHost.get(host)?.map((one) => one.user));
    return user === undefined || users.size >= USERS_MANY
      ? `client ${host}`
      : `user ${shown(user)}`;
  };
  return [...Map.groupBy(recent, whose)]
    .map(([subject, logins]) => ({ subject, logins, count: sum(logins) }))
    .filter(({ count }) => count >= LOGINS_MIN)
    .sort((a, b) => b.count - a.count)
    .slice(0, FINDINGS_MAX)
    .map(({ subject, logins, count }): FindingFields => {
      const last = logins.at(-1) as RefusedLogin;
      const isUser = subject.startsWith("user ");
      const others = isUser
        ? `from ${counted("host", distinct(logins.map(({ host }) => host)))}`
        : `of ${counted("user", distinct(logins.map(({ user }) => shown(user))))}`;
      return {
        severity: "warning",
        subject,
        // A line tells of one login, and how many others were refused since the line before it.
        message: `about ${count} authentications ${others} failed, most recently: ${last.why}`,
        sinceMs: logins[0]?.timeMs ?? null,
        remedy: isUser
          ? remedyOf(last, facts)
          : "check which application runs there and how it authenticates",
        files: distinct(logins.map(({ file }) => file)),
      };
    });
};

/** The log has only the first failure in ten seconds; the latest are only in the metrics. */
function withLeftOut({ logged, nodes }: ReportFacts): readonly LoggedLine[] {
  const lines = logged.filter(({ msg }) => REFUSED_LOGIN.test(msg));
  for (const { runs, refusedLogins = 0 } of nodes.values()) {
    const run = runs.at(-1);
    const own = lines.filter(({ file }) => file === run?.file);
    const last = own.at(-1);
    const leftOut = refusedLogins - sum(own);
    // Without the beginning of its log these may have been long ago.
    if (last === undefined || run?.wasReady !== true || leftOut <= 0) continue;
    lines[lines.indexOf(last)] = { ...last, count: last.count + leftOut };
  }
  return lines;
}

function loginOf(line: LoggedLine): RefusedLogin[] {
  const [, host, quoted, why] = REFUSED_LOGIN.exec(line.msg) ?? [];
  if (host === undefined || why === undefined) return [];
  return [{ ...line, host, user: parsed<string>(quoted), why }];
}

function remedyOf({ user = "", why }: RefusedLogin, { scramUsers, kubernetes }: ReportFacts) {
  const [mechanism] = /SCRAM-SHA-\d+/.exec(why) ?? [];
  const known = scramUsers?.get(user);
  if (mechanism === undefined || scramUsers === undefined || known?.includes(mechanism) === true) {
    return "correct the client's password, or reset the user's password";
  }
  const lack =
    known === undefined
      ? "the user does not exist"
      : `this user has credentials for ${known.join(" and ")} only, not for ${mechanism}`;
  const command = quoted(COMMANDS.setPassword(user, mechanism));
  const chart =
    "; with the Helm chart, add it to the Secret named by users.secret and run helm upgrade, " +
    "which creates the users";
  return `${lack}: ${command}${kubernetes.pods.length > 0 ? chart : ""}`;
}

/** An attacker may have chosen it to harm a terminal. */
function shown(user: string | undefined): string {
  return user === undefined ? "without a name" : JSON.stringify(user);
}

function sum(logins: readonly LoggedLine[]): number {
  return logins.reduce((all, { count }) => all + count, 0);
}

function distinct(all: readonly string[]): string[] {
  return [...new Set(all)];
}

export const unavailableAuthentication: Rule = ({ authentication = [] }) =>
  authentication.map(({ broker, listener, isFailing, message, remedy }) => ({
    severity: isFailing ? "error" : "warning",
    subject: `node ${broker}`,
    message,
    remedy: listener === "" ? remedy : `${remedy}; the node's log has the cause`,
  }));
