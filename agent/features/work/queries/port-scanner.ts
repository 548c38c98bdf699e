/**
 * Finds which of a node's ports are really reachable. A node's own list is not enough: a firewall may block a port, and
 * an intruder may hide one. The requesting node therefore also probes the address of its link to that node
 * (port-probe.ts), and has another member probe its own ports. A member can only be asked to probe the requesting node.
 */
import { Semaphore } from 'async-mutex';
import { isRemote } from '#agent/platform/peers/remote.ts';
import { isIP, isIPv4 } from 'node:net';
import * as z from 'zod';
import { decodeMessage, encodeMessage } from '#agent/platform/peers/messages.ts';
import { systemClock } from '#agent/platform/time/clock.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import type { AnswerRows } from './public/answer-rows.ts';
import { shortIpv6 } from './answers/listeners.ts';
import { LISTENS_ON } from './answers/ports.ts';
import { WELL_KNOWN_PORTS } from './answers/well-known-ports.ts';
import { SingleFlight } from './single-flight.ts';
import { answersAt } from './port-probe.ts';
import { QUESTION_LIMITS as LIMITS } from './public/limits.ts';
import type { Row } from './public/question.ts';

/** The RPC method with which a member asks this node to probe that member's ports. Requires trust level T1. */
export const PROBE_METHOD = 'ports.knock?';

const ports = z.array(z.int().min(1).max(65_535)).max(LIMITS.portsMax);
const wanted = z.strictObject({ ports });
const address = z
  .string()
  .max(64)
  .refine((host) => isIP(host) !== 0);
const seen = z.strictObject({ host: address, open: ports });

/** The result of one member's probe of another. */
export interface Seen {
  readonly by: string;
  /** The probed address. */
  readonly host: string;
  readonly open: readonly number[];
}

export class PortScanner {
  readonly #mesh: Pick<MeshNode, 'status' | 'request' | 'linkedHost'>;
  readonly #semaphore = new Semaphore(LIMITS.probesMax);
  readonly #fresh = new SingleFlight<Seen>();
  /** Members that this node is probing or has just probed. */
  readonly #served = new Set<string>();

  constructor(mesh: Pick<MeshNode, 'status' | 'request' | 'linkedHost'>) {
    this.#mesh = mesh;
  }

  /** Combines a node's own list of ports with the result of probing it. */
  async complete(node: NodeView, { rows, left }: AnswerRows): Promise<readonly Row[]> {
    const told = rows.flatMap(({ port }) => portOf(port) ?? []);
    const tried = [...new Set([...told, ...WELL_KNOWN_PORTS.keys()])].slice(0, LIMITS.portsMax);
    const found = await this.#fresh.get(node.aid, async () =>
      node.self
        ? this.#byAnother(tried)
        : { by: this.#mesh.status().self.name, ...(await this.#probe(node.aid, tried)) },
    );
    return compareWith(found, rows, left === 0);
  }

  /**
   * Handles a member's probe request, by probing that member and no other host. Each member gets one probe at a time,
   * for at most half of the time.
   */
  async answer(body: Uint8Array, from: string): Promise<Uint8Array> {
    const question = decodeMessage(wanted, body);
    if (this.#served.has(from))
      throw new Fault(ERROR_CODE.noNodeAcceptsTask, 'it has just scanned that node; try again in a moment');
    this.#served.add(from);
    const beganAt = systemClock.mono();
    try {
      return encodeMessage(await this.#probe(from, question.ports));
    } finally {
      systemClock
        .after(Math.max(LIMITS.freshMsMin, systemClock.mono() - beganAt), () => this.#served.delete(from))
        .unref();
    }
  }

  async #probe(aid: string, tried: readonly number[]): Promise<Omit<Seen, 'by'>> {
    const host = this.#mesh.linkedHost(aid);
    if (host === null)
      throw new Fault(ERROR_CODE.noLinkToPeer, 'it has no link to that node, so the address is unknown');
    const open = await Promise.all(
      tried.map((port) => this.#semaphore.runExclusive(async () => ((await answersAt(host, port)) ? [port] : []))),
    );
    return { host, open: open.flat() };
  }

  /**
   * Has another member probe this node's ports. The members are tried in name order, starting after this node's name,
   * which spreads the load.
   */
  async #byAnother(tried: readonly number[]): Promise<Seen> {
    const { self, nodes } = this.#mesh.status();
    const others = nodes
      .filter((node) => !node.self && node.liveness === 'up' && node.link === 'open')
      .filter((node) => node.via === undefined && !isRemote(node))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
    const first = others.findIndex(({ name }) => name > self.name);
    const inTurn = [...others.slice(Math.max(0, first)), ...others.slice(0, Math.max(0, first))].slice(
      0,
      LIMITS.probersMax,
    );
    const refusals: string[] = [];
    for (const { aid, name } of inTurn)
      try {
        const answer = await this.#mesh.request(
          aid,
          PROBE_METHOD,
          encodeMessage({ ports: tried }),
          LIMITS.remoteProbeMsMax,
        );
        return { by: name, ...decodeMessage(seen, answer) };
      } catch (error) {
        if (!isFault(error)) throw error;
        refusals.push(error.message.startsWith(`${name}: `) ? error.message : `${name}: ${error.message}`);
      }
    const why = refusals.length === 0 ? 'no other member is online' : refusals.join('; ');
    throw new Fault(ERROR_CODE.queryUnanswerable, `no node can scan its ports: ${why}`);
  }
}

/** Merges a node's own list with the probe's result. Only a complete list can show that a port is missing from it. Pure. */
export function compareWith({ by, host, open }: Seen, listed: readonly Row[], isWhole: boolean): readonly Row[] {
  const rows = new Map<number, Row>();
  for (const row of listed) {
    const port = portOf(row['port']);
    if (port === undefined) continue;
    const isSeen = open.includes(port);
    // A port that listens only on another address is not expected to be open.
    const state = isSeen
      ? 'open'
      : isMeant(String(row['state']), host)
        ? 'closed from outside'
        : (row['state'] ?? null);
    rows.set(port, { ...row, state, from: by });
  }
  const unlisted = isWhole ? 'open, not listed' : 'open';
  for (const port of open)
    if (!rows.has(port))
      rows.set(port, {
        port: `tcp ${String(port)}`,
        service: WELL_KNOWN_PORTS.get(port) ?? null,
        state: unlisted,
        from: by,
      });
  return [...rows].sort(([a], [b]) => a - b).map(([, row]) => row);
}

/** Whether the port, as the node reports it, listens on this address. */
function isMeant(word: string, host: string): boolean {
  const addresses = word.slice(LISTENS_ON.length).split(', ');
  return (
    addresses.includes('::') ||
    addresses.includes(isIPv4(host) ? '0.0.0.0' : '::') ||
    addresses.includes(isIPv4(host) ? host : shortIpv6(host))
  );
}

function portOf(value: Row[string] | undefined): number | undefined {
  const port = Number(/^tcp (\d{1,5})$/.exec(String(value))?.[1]);
  return port >= 1 && port <= 65_535 ? port : undefined;
}
