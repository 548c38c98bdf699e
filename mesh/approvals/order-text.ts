/** Describes the arguments of a high-risk command for approvers and the audit. The text comes only from the signed bytes; unknown content is shown as it is. */
import type { FeatureArgs } from './feature-args.ts';
import { generatedSecretTitle, revocationText, secretTitle } from './secret-titles.ts';

const DIGEST_SHOWN = 12;

/**
 * The number of characters to which a requester truncates each of these input fields. The executing node compares the
 * truncated fields with the full input that it receives.
 */
export const SHOWN_CHARACTERS = { command: 300, what: 400, steps: 600, start: 200 } as const;

interface Wording {
  /** The description's template, in which `{field}` is replaced by that field of the input. */
  readonly text: string;
  /** The input fields that are not shown, because they only link the request to the call that follows it. */
  readonly omitted?: readonly string[];
  /** What the approval also covers, although it is not in the request. */
  readonly unseen?: string;
  /** Returns the words for a field, or undefined for the default form. A field with empty words is left out. */
  readonly wordsFor?: (field: string, value: unknown) => string | undefined;
}

const FEATURE_OPERATIONS: ReadonlyMap<string, Wording> = new Map<string, Wording>([
  ['tasks.grant-run', { text: 'run {command}', omitted: ['digest'], unseen: 'any input and files' }],
  ['tasks.grant-skill', { text: 'grant rights to the skill {skill}' }],
  ['tasks.revoke-skill', { text: 'revoke the rights of the skill {skill}' }],
  ['plugins.run-script', { text: 'run the script {digest}' }],
  ['terminal.grant-shell', { text: 'open a shell as {user}', omitted: ['digest'] }],
  ['pools.grant', { text: "grant rights to a pool's workers", unseen: 'their variables, files and jobs' }],
  ['workflows.grant', { text: "grant rights to a workflow's steps", unseen: 'their commands' }],
  [
    'apply.provide',
    {
      text: 'install packages and write files as root',
      omitted: ['manifest'],
      unseen: "the files' contents, owners and modes",
    },
  ],
  [
    'services.allow-run',
    { text: 'run the image {image} once beside the app {name}, with {grants}', omitted: ['digest'] },
  ],
  ['services.prepare-node', { text: 'give {name} what services need', omitted: ['node'] }],
  ['board.change', { text: 'turn hardware interfaces on or off' }],
  [
    'disks.use',
    {
      text: "keep the node's data on {disk}",
      wordsFor(field, value) {
        if (field === 'disk') return value === 'system' ? 'the system disk' : `the disk ${valueText(value)}`;
        if (field === 'replace' && typeof value === 'boolean') return value ? 'giving up its present disk' : '';
        return field === 'erase' ? 'erasing that disk' : undefined;
      },
    },
  ],
  ['disks.mount', { text: 'use the disk {disk} for backups' }],
  ['disks.control', { text: '{action} the move to another disk' }],
  ['images.setup', { text: 'install Podman, btrfs-progs and restic' }],
  ['objects.free-unreferenced', { text: 'delete the stored data that no known file uses' }],
  ['drills.inject', { text: 'run the drill {fault}', omitted: ['id', 'observer'] }],
]);

/** The operations that only allow a command to go on. That command may have ended before the approval. */
const PERMISSIONS: ReadonlySet<string> = new Set([
  'plugins.run-script',
  'services.allow-run',
  'tasks.grant-run',
  'terminal.grant-shell',
]);
const PERMIT_WRITE = /^put approvals\/approved\/permits\/[^,]*$/;

export const isPermissionOperation = ({ name }: FeatureArgs): boolean => PERMISSIONS.has(name);
/** Whether the summary of a store transaction is that of a permit for one command. */
export const isPermitWrite = (summary: string): boolean => PERMIT_WRITE.test(summary);

const STORE_WRITES: readonly (readonly [RegExp, string | ((write: string, name: string) => string)])[] = [
  [PERMIT_WRITE, "run one command without an admin's key"],
  [/^\S+ config\/approved\/.*$/, 'change the configuration'],
  [/^put services\/approved\/_updaters\/([^/]+).*$/, 'change the unattended updates of $1'],
  [/^put secrets\/approved\/(.+)$/, (_write, name) => `set ${secretTitle(name)}`],
  [/^delete(?:-prefix)? secrets\/(?:approved|nodes\/[^/]+)\/([^/]+)\/?$/, (_write, name) => revocationText(name)],
  [
    /^\S+ services\/(?:trusted\/(?:definitions|deployments|histories|placements|protected|active-approvals)|approved(?:\/_scopes)?)\/([^/]+).*$/,
    'change the service $1',
  ],
  [/^put plugins\/trusted\/(.+)$/, 'install the plugin $1'],
  [/^\S+ plugins\/approved\/grants\/.*$/, 'change plugin permissions'],
  [/^put plugins\/approved\/authors\/.*$/, 'change the trust in a plugin author'],
  [/^put sentinel\/approved\/mode$/, "set Sentinel's mode"],
  [/^put sentinel\/approved\/release\/.*$/, "release a node from Sentinel's restrictions"],
  [/^\S+ ui\/approved\/page$/, 'turn the web page on or off'],
  [/^put ui\/approved\/devices\/.*$/, 'pair a device'],
  [/^\S+ ui\/approved\/reserved\/(.*)$/, 'change who may manage $1'],
  [/^\S+ ingress\/approved\/https\/.*$/, 'change the HTTPS settings'],
  [/^\S+ alerts\/.*$/, 'change the alert rules'],
  [/^put backups\/approved\/schedules\/.*$/, 'schedule a backup'],
  [/^put backups\/approved\/recovery-key$/, 'set the recovery key of backups'],
  [/^delete backups\/approved\/schedules\/.*$/, 'end a scheduled backup'],
  [/^\S+ objects\/approved\/free\/.*$/, 'permanently delete stored versions'],
  [/^\S+ objects\/approved\/retention\/.*$/, 'change how long earlier versions are kept'],
  [/^(?:put volumes\/approved\/removed|delete volumes\/trusted\/sets)\/.*$/, 'delete volumes'],
  [/^put volumes\/(?:approved\/removed-volumes|trusted\/sets)\/([^./]+).*$/, 'delete a volume of $1'],
  [/^put volumes\/approved\/removed-snapshots\/([^./]+).*$/, 'delete a snapshot of $1'],
  [/^put volumes\/approved\/retention\/([^./]+).*$/, 'change how many snapshots of $1 are kept'],
  [/^\S+ status\/approved\/.*$/, 'change which problems are reported'],
  [/^\S+ update\/(?:approved|trusted)\/.*$/, 'change the updates of roboNet'],
  [/^put volumes\/approved\/limits\/.*$/, 'change the size limit of a volume'],
  [/^\S+ autoupdate\/approved\/.*$/, 'change the unattended updates'],
];

const OTHER_WRITE = [/^\S+ ([^/]*).*$/s, 'change protected data of $1'] as const;

/**
 * Describes a feature's operation for approvers, such as `run id on attic (grant: user=pi)`. `targets` may be empty.
 */
export function featureText(args: FeatureArgs, targets: string): string {
  const { text, fields, unseen } = featureParts(args, targets);
  return `${text}${fields.length === 0 ? '' : ` (${fields.join('; ')})`}${unseen === undefined ? '' : `; ${unseen}`}`;
}

interface FeatureParts {
  readonly text: string;
  /** The fields of the input that `text` leaves out, each as `field: value`. */
  readonly fields: readonly string[];
  /** Says what the approval covers although it is not in the request. */
  readonly unseen?: string | undefined;
}

export function featureParts({ name, input }: FeatureArgs, targets: string): FeatureParts {
  const on = targets === '' ? '' : ` on ${targets}`;
  const known = FEATURE_OPERATIONS.get(name);
  const fields = fieldsOf(input);
  if (known === undefined || fields === undefined)
    return { text: `run ${name} ${input}${on}, which this node CANNOT EXPLAIN`, fields: [] };
  const text = known.text.replaceAll(
    /\{(\w+)\}/g,
    (_placeholder, field: string) => known.wordsFor?.(field, fields[field]) ?? valueText(fields[field]),
  );
  const rest = Object.entries(fields)
    .filter(([field]) => !known.text.includes(`{${field}}`) && known.omitted?.includes(field) !== true)
    .map(([field, value]) => known.wordsFor?.(field, value) ?? fieldText(field, value))
    .filter((words) => words !== '');
  const isCut = Object.entries(SHOWN_CHARACTERS).some(([field, max]) => {
    const value = fields[field];
    return typeof value === 'string' && value.length >= max;
  });
  const warning = isCut ? 'do more than this node CAN SHOW, beginning with: ' : '';
  return { text: `${warning}${text}${on}`, fields: rest, unseen: known.unseen && `not shown: ${known.unseen}` };
}

/** Returns `field: value`, or an empty text if the value is an empty list or object. */
function fieldText(field: string, value: unknown): string {
  const text = valueText(field === 'secrets' ? withSecretTitles(value) : value);
  return text === '' ? '' : `${field}: ${text}`;
}

/** Replaces the generated names in a list of secrets with what those secrets hold. */
function withSecretTitles(names: unknown): unknown {
  if (!Array.isArray(names)) return names;
  return [...new Set(names.map((name: unknown) => (typeof name === 'string' && generatedSecretTitle(name)) || name))];
}

function fieldsOf(json: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(json);
    return typeof value === 'object' && value !== null && !Array.isArray(value) ? { ...value } : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Formats an input value for display. Text with spaces or punctuation is quoted, so that it cannot be mistaken for
 * another field.
 */
function valueText(value: unknown): string {
  if (Array.isArray(value)) return value.map(valueText).join(',');
  if (typeof value === 'object' && value !== null)
    return Object.entries(value)
      .map(([key, each]) => `${valueText(key)}=${valueText(each)}`)
      .join(' ');
  if (typeof value !== 'string') return JSON.stringify(value ?? null);
  if (/^[0-9a-f]{64}$/.test(value)) return value.slice(0, DIGEST_SHOWN);
  return /^[\w./@+-]+$/.test(value) ? value : JSON.stringify(value);
}

/**
 * Describes a write to protected store keys for approvers. `summary` lists the transaction's writes, and ends with
 * `...` if it was truncated (mesh/store/approved.ts).
 */
export function storeWriteText(summary: string): string {
  const [, count, list = ''] = /^(?:(\d+) writes: )?(.*)$/s.exec(summary) ?? [];
  const writes = list.split(', ');
  const isCut = list.endsWith('...') && writes.length > 1;
  const texts = (isCut ? writes.slice(0, -1) : writes).map((write) => {
    const [pattern, text] = STORE_WRITES.find(([each]) => each.test(write)) ?? OTHER_WRITE;
    return typeof text === 'string' ? write.replace(pattern, text) : write.replace(pattern, text);
  });
  return `${[...new Set(texts)].join(', ')}${isCut ? ` (${count ?? 'several'} writes, not all shown)` : ''}`;
}

/** Formats the string arguments of a command that nodes execute, such as a service name, for approvers. */
export function wordsText(operation: string, words: readonly string[]): string {
  const [path, digest, mode] = words;
  if (operation !== 'file-put' || words.length !== 3 || digest === undefined || mode === undefined)
    return words.join(' ');
  return `${path ?? ''}, ${formOfUpload(mode)}, SHA-256 ${digest.slice(0, DIGEST_SHOWN)}`;
}

/** `mode` is `files`, `folder:NAME`, or the permissions of a single file. */
function formOfUpload(mode: string): string {
  if (mode === 'files') return 'several files';
  if (/^\d+$/.test(mode)) return `mode ${mode}`;
  if (!mode.startsWith('folder:')) return mode;
  const folder = mode.slice('folder:'.length);
  return folder === '' ? "a folder's contents" : `folder ${folder}`;
}
