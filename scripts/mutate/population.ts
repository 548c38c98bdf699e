/** The guards that `npm run mutate` draws from: the code that protects data or rights, and what counts as a guard there. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Condition, findConditions } from './conditions.ts';

/**
 * The areas of code that protect data or rights, each with a pattern for its files. A file belongs to the first area
 * that matches.
 */
const AREAS: Readonly<Record<string, RegExp>> = {
  operations: /^agent\/.*\/operations\/|^agent\/platform\/calls\/high-risk-commands\.ts$/,
  policy: /^agent\/.*\/policy\/|^agent\/(?:api|runtime|platform)\/(?:.*\/)?(?:[^/]*(?:policy|losses)[^/]*|roles)\.ts$/,
  authority: /^agent\/(?:platform\/authority|features\/security\/access)\//,
  approvals: /^(?:mesh\/(?:approvals|node\/approvals|ledger)|agent\/features\/cluster\/approvals)\//,
  admission: /^mesh\/(?:node\/)?admission\//,
  rights: /^mesh\/(?:trust\/(?:rights|permissions)|node\/links\/peer-access)\.ts$/,
  store: /^(?:mesh|agent\/platform)\/store\//,
  secrets: /^agent\/(?:lib|features\/security)\/secrets\//,
  volumes: /^agent\/features\/deploy\/volumes\//,
  backups: /^agent\/features\/maintenance\/backups\//,
  disks: /^agent\/(?:features\/maintenance\/disks\/|platform\/state\/data-disk\.ts$)/,
  objects:
    /\/objects\/(?:engine\/(?:retention|trash|free-lists|holder|record-log|repair|revert)|approved-records|freeing|only-copies|read-only-folders)\.ts$/,
  remote: /^mesh\/node\/relay\/|^agent\/features\/.*\/remote-(?:devices|blobs|apps|reports|marking)\.ts$/,
};

/**
 * Matches the files whose conditions are not guards: tests, and client code that only sends requests and prints. The
 * agent must protect itself from any client.
 */
const NOT_PROTECTING =
  /\.test\.ts$|\/fixtures\/|[/-](?:commands?|panels?|problems|vocabulary|request-text|order-text|describe|advice)\.ts$/;

const RETURNS_REFUSAL = [
  /^return (?:\{ \.\.\.)?(?:new |void )?(?:[\w#]+\.)*#?(?:refus|reject|den[iy]|forbid|invalid|bad|broken|tooLarge|ended|halt|no\(|Wait\()/,
  /^return \{ (?:kind: '(?:refused?|bad|denied|void)'|code:|why\w*:)/,
  /^return (?:[\w.]+\.why|refusal|fault|TOO_MANY\w+|'(?:refused|denied|forbidden|damaged|corrupt)');/,
];
/**
 * Matches the return of a sentence. In a function that can also return a non-string, that sentence is the reason for a
 * refusal.
 */
const RETURNS_SENTENCE = /^return (['"`])[^'"]* /;
const REASON_OR_RESULT = /\| string\b|\bstring \|/;
const GRANTS_PERMISSION = /^#?(?:may|can|allow|permit|accept|verif|is\w*(?:Allowed|Approved|Valid|Signed))/;

/** Matches code that removes stored data. It excludes the `delete` of a map or set in a private field. */
const DESTROYS_DATA =
  /(?:\b(?:delete[A-Z]\w*|drop\w*|free|purge|prune|forget|remove\w*|rm|unlink|rollBack|erase|truncate)|(?:[sS]torage|[sS]tore|disk|pool)\.delete)\(|kind: 'delete/;
const NAMES_A_RIGHT =
  /voter|isServer|\brights?|\brole\b|verif|signature|signer|approved|trusted|\.holder [!=]==|\.epoch [!=<>]/i;
const ONLY_LEAVES = /^(?:continue|break|return(?: (?:undefined|null|false|\[\]|state|ledger|operators))?);/;

export interface Guard extends Condition {
  readonly area: string;
  readonly kind: 'throws' | 'refuses' | 'skips';
}

export const AREA_NAMES = Object.keys(AREAS);

/**
 * Classifies a condition as a guard that throws, refuses or skips. Returns undefined if it is no guard: it rethrows an
 * error, is a needed null check, or only picks a result.
 */
export function kindOf(condition: Condition): Guard['kind'] | undefined {
  const { exit, text, skipped, returnType, functionName } = condition;
  if (condition.isRethrow || condition.removable.length === 0) return undefined;
  if (exit === undefined) return DESTROYS_DATA.test(skipped) ? 'skips' : undefined;
  if (exit.startsWith('throw ')) return 'throws';
  const givesReason = RETURNS_SENTENCE.test(exit) && REASON_OR_RESULT.test(returnType);
  const withholdsPermission = exit === 'return false;' && GRANTS_PERMISSION.test(functionName);
  if (givesReason || withholdsPermission || RETURNS_REFUSAL.some((form) => form.test(exit))) return 'refuses';
  const protects = DESTROYS_DATA.test(skipped) || NAMES_A_RIGHT.test(text);
  return protects && ONLY_LEAVES.test(exit) ? 'skips' : undefined;
}

export function areaOf(file: string): string | undefined {
  if (!/^(?:agent|mesh)\/.*\.ts$/.test(file) || NOT_PROTECTING.test(file)) return undefined;
  return AREA_NAMES.find((name) => AREAS[name]?.test(file));
}

export function findGuards(root: string, files: readonly string[]): Guard[] {
  return files.flatMap((file) => {
    const area = areaOf(file);
    if (area === undefined) return [];
    return findConditions(file, readFileSync(join(root, file), 'utf8')).flatMap((condition) => {
      const kind = kindOf(condition);
      return kind === undefined ? [] : [{ ...condition, area, kind }];
    });
  });
}
