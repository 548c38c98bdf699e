/** Compares the text of a plan with what `status` reports after its change, and with itself. */
import { mentions } from '#agent/platform/contract/answers.ts';

/** By a problem's code, what its plan must have said. Any other problem needs a plan that names its app. */
const ANNOUNCEMENTS = {
  NODE_DOWN: ({ node }) => new RegExp(`\\b${node}\\b`),
  DRAINED: ({ node }) => new RegExp(`stop scheduling on ${node}`),
  SERVICE_DEGRADED: ({ service }) =>
    new RegExp(`${service} (?:does not run|goes on with)|takes it over: service ${service}`),
  SERVICE_FAILING: ({ service }) => new RegExp(`${service} does not run`),
  VOLUME_WAITING: ({ service }) => new RegExp(`${service} does not run`),
  // A hint that follows from any app's change of place.
  SERVICES_UNEVEN: () => /does not run|moves? /,
  BOARD_REFLASHED: () => /which it replaces/,
  OBJECT_REDUNDANCY: () => /stored files/,
  NAME_UNSERVED: () => /no other node answers for/,
  BACKUP_FAILED: () => /the backup to \S+ on \w+ ends|A run cannot copy the volumes of/,
  BACKUP_UNREACHABLE: () => /the backup to \S+ on \w+ (?:can neither run nor be restored|ends)/,
  BACKUP_MISSING: () => /no other backup remains/,
  S3_CREDENTIALS: ({ text }) => new RegExp(`Check this afterwards: ${text.split(' knows ')[1]}`),
  SECRET_EXPOSED: ({ text }) => new RegExp(`${text.split('can decrypt ')[1]}, which the node can decrypt`),
  WORKFLOW_SUSPENDED: () => /until an admin takes it over: workflow/,
};

function isAnnounced(plan: string, problem): boolean {
  const { code, service } = problem;
  if (code in ANNOUNCEMENTS) return ANNOUNCEMENTS[code](problem).test(plan);
  return service !== undefined && mentions(plan, service);
}

/** Describes each problem that is new, and that the plan did not announce. */
export function unannouncedIn(plan: string, before, after): string[] {
  const isNew = ({ code, service, node }) =>
    !before.some((old) => old.code === code && old.service === service && old.node === node);
  return after
    .filter((problem) => isNew(problem) && !isAnnounced(plan, problem))
    .map(({ code, text }) => `${code} (${text}) was not announced: ${plan.replaceAll('\n', ' | ')}`);
}

const GOES_ON = /keep (?:service )?(.+?) running|Moves: (\S+) moves|New: (\S+) starts/g;
const ENDS = /(?:Stops|Lost): (.+?) (?:ends|does not run)|takes it over: (?:service )?(.+?)\. /g;

/** Describes each thing that the plan both keeps and ends. */
export function contradictionsIn(plan: string): string[] {
  const subjects = (pattern: RegExp) => Array.from(plan.matchAll(pattern), (match) => match.slice(1).join(''));
  return subjects(GOES_ON)
    .filter((subject) => subjects(ENDS).includes(subject))
    .map((subject) => `the plan both keeps and ends ${subject}: ${plan.replaceAll('\n', ' | ')}`);
}
