/** A next step of a problem or a fault, as text and as data (docs/internals/health.md#remedies). */
import { mentionOf, type Remedy, type RemedyPage } from '#core/errors/remedy.ts';

/** A next step. Spread it into a problem or a declared error, or give it to a `Fault`. */
export interface Advice {
  /** The whole text, as a terminal prints it. */
  readonly next: string;
  /** The commands that `next` names, in the same order. Those that keep the most data come first. */
  readonly remedies?: readonly Remedy[] | undefined;
  /** The passages of `next` that only a terminal can follow. The web page shows their sentences apart. */
  readonly inTerminal?: readonly string[] | undefined;
}

/** A template tag that makes the text and the data from one source: advise`Run ${restart}.` */
export function advise(texts: TemplateStringsArray, ...parts: readonly (Advice | Remedy | string | number)[]): Advice {
  const pieces = parts.map((part) => adviceOf(typeof part === 'number' ? String(part) : part));
  const passages = pieces.flatMap((piece) => piece.inTerminal ?? []);
  return {
    next: texts.map((text, index) => text + (pieces[index]?.next ?? '')).join(''),
    remedies: pieces.flatMap(({ remedies = [] }) => remedies),
    ...(passages.length > 0 && { inTerminal: passages }),
  };
}

/** Declares advice that only a terminal can follow, because it names a flag, or a command that is no remedy. */
export function inTerminal(text: string): Advice {
  return { next: text, inTerminal: [text] };
}

/** Returns only the advice of a problem or a fault, or the advice that consists of one text or one remedy. */
export function adviceOf(source: Advice | Remedy | string): Advice {
  if (typeof source === 'string') return { next: source };
  if (!('next' in source)) return { next: mentionOf(source), remedies: [source] };
  const { next, remedies = [], inTerminal: passages = [] } = source;
  return { next, ...(remedies.length > 0 && { remedies }), ...(passages.length > 0 && { inTerminal: passages }) };
}

/** Creates a remedy for a command that only reads, or that asks for choices, and whose counterpart is a page. */
export function pageRemedy(words: string, page: RemedyPage): Remedy {
  const command = `robonet ${words}`;
  return { command, method: null, input: {}, effect: 'reads', role: 'viewer', node: null, assumesOff: [], page };
}

const APPS = { panel: 'apps', title: 'Apps' };
const NODES = { panel: 'nodes', title: 'Nodes' };

/** By command, the page that lists the same. */
const LISTINGS = {
  alerts: { panel: 'alerts', title: 'Alerts' },
  'app list': APPS,
  'config history': { panel: 'config', title: 'Configuration' },
  'forge list': { panel: 'forge', title: 'Models' },
  'node network': { panel: 'network', title: 'Network' },
  'node time': { panel: 'time', title: 'Time' },
  nodes: NODES,
  operations: { panel: 'operations', title: 'Operations' },
  'plugin list': { panel: 'plugins', title: 'Plugins' },
  'pool status': { panel: 'pools', title: 'Pools' },
  requests: { panel: 'approvals', title: 'Approvals' },
  'service list': { panel: 'services', title: 'Services' },
  status: APPS,
  'store status': { panel: 'store', title: 'File store' },
  tasks: { panel: 'tasks', title: 'Tasks' },
  timeline: { panel: 'timeline', title: 'Timeline' },
  'ui devices': { panel: 'devices', title: 'Devices' },
  'update status': { panel: 'releases', title: 'Updates' },
  'volume list': { panel: 'volumes', title: 'Volumes' },
  'workflow list': { panel: 'workflows', title: 'Workflows' },
} as const satisfies Record<string, RemedyPage>;

/** Returns the remedy that looks at a list: its command in a terminal, and its page on the web page. */
export const listing = (words: keyof typeof LISTINGS): Remedy => pageRemedy(words, LISTINGS[words]);
