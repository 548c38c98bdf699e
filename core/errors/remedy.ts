/** A next step of a problem or a fault, as data. The terminal prints its command, and the web page shows its button. */

/**
 * What a remedy does. `dismisses` only clears the problem's report. `discards` may give up a node, a definition or
 * data.
 */
export const REMEDY_EFFECTS = ['reads', 'repairs', 'dismisses', 'discards'] as const;
/**
 * The roles that a remedy can require: those of API methods, and `admin-key`, for which access to a node's socket is
 * not enough.
 */
export const REMEDY_ROLES = ['viewer', 'user', 'admin', 'admin-key', 'local'] as const;

/** A part of the web page. */
export interface RemedyPage {
  /** Completes "Open", as in "Open Backups". */
  readonly title: string;
  readonly panel: string;
  readonly item?: string | undefined;
  readonly section?: string | undefined;
}

export interface Remedy {
  /** The complete command line, without placeholders. */
  readonly command: string;
  /** The API method that does the same as the command, or null if there is none. */
  readonly method: string | null;
  readonly input: Readonly<Record<string, unknown>>;
  readonly effect: (typeof REMEDY_EFFECTS)[number];
  readonly role: (typeof REMEDY_ROLES)[number];
  /** The name of the node on which the remedy must run, or null for any node. */
  readonly node: string | null;
  /** Names of the nodes that the owner must first switch off, or know to be lost. */
  readonly assumesOff: readonly string[];
  /** For a remedy without a button: where the web page shows what the command prints, or has its form. */
  readonly page?: RemedyPage | undefined;
}

/** Returns the text that stands for a remedy in a `next` step. */
export function mentionOf({ command, node }: Pick<Remedy, 'command' | 'node'>): string {
  return node === null ? `\`${command}\`` : `\`${command}\` on ${node}`;
}

/** Parses the remedies in an untrusted error report, and drops malformed ones. Returns undefined if none remains. */
export function parseRemedies(value: unknown): readonly Remedy[] | undefined {
  const remedies = Array.isArray(value) ? value.flatMap(parseRemedy) : [];
  return remedies.length === 0 ? undefined : remedies;
}

function parseRemedy(value: unknown): readonly Remedy[] {
  if (!isRecord(value)) return [];
  const { command, method, input, node, assumesOff } = value;
  const effect = REMEDY_EFFECTS.find((known) => known === value['effect']);
  const role = REMEDY_ROLES.find((known) => known === value['role']);
  if (!isText(command) || !isRecord(input) || effect === undefined || role === undefined) return [];
  if (!isTextOrNull(method) || !isTextOrNull(node) || !Array.isArray(assumesOff) || !assumesOff.every(isText))
    return [];
  const page = parsePage(value['page']);
  return [{ command, method, input, effect, role, node, assumesOff, ...(page !== undefined && { page }) }];
}

function parsePage(value: unknown): RemedyPage | undefined {
  if (!isRecord(value)) return undefined;
  const { title, panel, item, section } = value;
  if (!isText(title) || !isText(panel)) return undefined;
  return { title, panel, ...(isText(item) && { item }), ...(isText(section) && { section }) };
}

const isText = (value: unknown): value is string => typeof value === 'string';
const isTextOrNull = (value: unknown): value is string | null => value === null || isText(value);
const isRecord = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
