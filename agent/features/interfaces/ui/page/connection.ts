/**
 * Chooses the node that the page talks to. A browser keeps a name's address and its connections for minutes after that
 * node has died, so the page fails over to another node by that node's own host name or address.
 */
import type { Hello } from '../panels/protocol.ts';
import { savedNodes, saveNodes } from './by-address.ts';

const PROBE_EVERY_MS = 1_000;
const PROBE_MS_MAX = 2_500;
const PROBE_FAILURES_MAX = 5;
/** The timeout of `api/hello`. It is long because a node loads the page's code at its first request. */
const HELLO_MS_MAX = 8_000;
const NODES_REFRESH_MS = 10_000;

export interface Connection {
  /** The URL prefix of every request. Empty for the page's own origin. */
  readonly base: string;
  /** The ID of the node that issued the last challenge. Undefined under `robonet ui`. */
  node?: string | undefined;
  login?: Record<string, string> | undefined;
}

const saved = savedNodes();
let current: Connection = { base: '', node: saved?.own };
/** The ID of the node that last responded at the page's own origin. */
let ownNode = saved?.own;
/** The nodes to fail over to, under each of their hosts. */
let fallbacks = saved?.others ?? [];
/** The last `api/hello` response from the current connection. */
let greeting: Hello | undefined;
let greetedAt = 0;
let search: Promise<void> | undefined;

export const connection = (): Connection => current;
export const isServedByMesh = (): boolean => current.node !== undefined;
export const awaitsAdmin = (): boolean => greeting?.awaitsAdmin === true;
export const pause = (ms: number): Promise<void> => new Promise((resolve) => void setTimeout(resolve, ms));

export async function hello(via: Connection, timeoutMs = HELLO_MS_MAX): Promise<Hello> {
  const response = await fetch(`${via.base}api/hello`, { cache: 'no-store', signal: AbortSignal.timeout(timeoutMs) });
  const body = (await response.json()) as Hello;
  if (via === current && response.ok) remember(via, body);
  return body;
}

function remember({ base }: Connection, response: Hello): void {
  greeting = response;
  const node = response.challenge?.node;
  if (node === undefined || (base !== '' && node !== current.node)) return;
  if (base === '') ownNode = node;
  fallbacks = (response.otherNodes ?? []).flatMap((other) =>
    other.hosts.map((host) => ({ node: other.node, base: `https://${host}/` })),
  );
  // A node does not list itself.
  if (base !== '') fallbacks = [{ node, base }, ...fallbacks];
  if (ownNode !== undefined) saveNodes({ own: ownNode, others: fallbacks });
}

/** Returns the URLs of the page at the other nodes' IP addresses. */
export const otherAddresses = (): readonly string[] =>
  fallbacks.map(({ base }) => base).filter((base) => /^https:\/\/[\d.]+\/$/.test(base));

/**
 * Refreshes the list of failover nodes in the background, at a limited rate, to include nodes that have joined or
 * moved.
 */
export function refreshNodes(): void {
  if (!isServedByMesh() || performance.now() - greetedAt < NODES_REFRESH_MS) return;
  greetedAt = performance.now();
  void Promise.allSettled([hello(current)]);
}

/** Switches the current connection to the first node that responds, which may be the node that failed. */
export function failOver(failed: Connection): Promise<void> {
  if (failed !== current || !isServedByMesh()) return Promise.resolve();
  search ??= switchNode(undefined).finally(() => {
    search = undefined;
  });
  return search;
}

/** Switches to another node if this one serves the page. Stays with it if no other node responds. */
export async function leaveNode(node: string): Promise<void> {
  if (current.node === node) await switchNode(node);
}

async function switchNode(avoided: string | undefined): Promise<void> {
  const others = fallbacks.filter(({ base }) => base !== current.base).map((each): Connection => ({ ...each }));
  const own = current.base === '' ? [] : [{ base: '' }];
  const answers = [current, ...own, ...others].map(async (via: Connection) => {
    const node = (await hello(via)).challenge?.node;
    // On another network, a node of another mesh may have the address.
    if (node === undefined || (via.base !== '' && node !== via.node)) throw new Error('another server answers');
    if (node === avoided) throw new Error('this node is to be left');
    return node === via.node ? via : { base: via.base, node };
  });
  current = await Promise.any(answers).catch(() => current);
}

/**
 * Probes the node while a request runs, and aborts the request if the node fails: a node that loses power closes no
 * connection, so the request would hang for minutes. A request that cannot be repeated gets more time, because the node
 * may only be slow.
 */
export async function abortIfNodeFails(
  via: Connection,
  request: AbortController,
  isRepeatable: boolean,
): Promise<void> {
  await pause(PROBE_EVERY_MS);
  const asked = via.node;
  const abortIfLeft = (): void => {
    if (isRepeatable && via !== current) request.abort();
  };
  for (let failures = 0; !request.signal.aborted;) {
    const answering = (await hello(via, PROBE_MS_MAX).catch(() => undefined))?.challenge?.node;
    failures = answering === undefined ? failures + 1 : 0;
    if (failures > 0) void failOver(via).then(abortIfLeft);
    const hasMoved = answering !== undefined && answering !== asked;
    if (hasMoved || failures === PROBE_FAILURES_MAX) request.abort();
    await pause(PROBE_EVERY_MS);
  }
}
