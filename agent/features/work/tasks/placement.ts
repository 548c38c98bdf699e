/** Places a command: ranks the nodes with the routing engine, then asks the best ones for their load. */
import { findMember, membersOf, nobodyFits, termsOf } from '#agent/platform/peers/selection.ts';
import { factsFor } from '#agent/platform/workloads/eligibility.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { type Choice, choose, chooseSet, DECIDED_BY_PREFERENCE, missesOf, type Request } from '#mesh/routing/choose.ts';
import type { NodeFacts } from '#mesh/routing/node-facts.ts';
import type { Term } from '#mesh/routing/terms.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';
import { TASK_LIMITS as LIMITS } from './public/limits.ts';
import { atLeastOne, type Share } from './public/waves.ts';
import type { JsonOf } from '#agent/platform/documents/shared.ts';
import type { placement } from './public/outputs.ts';

const taskFacts = (node: NodeView): NodeFacts => factsFor(node, 'task');

/** Which nodes may run a task, and which are preferred. */
export interface PlacementConstraints {
  readonly needs: string;
  readonly prefers: string;
  /** A node chosen by name, fingerprint or AID; null lets the mesh choose. */
  readonly on: string | null;
  /** The AIDs of the nodes that hold the task's inputs. Set only if the task uses the object store. */
  readonly holders?: readonly string[] | undefined;
}

/** The constraints for choosing several nodes that run the same command. */
export interface SetConstraints extends Omit<PlacementConstraints, 'on'> {
  readonly command: readonly string[];
  /** How many nodes to choose. A percentage refers to the nodes that meet the requirements. */
  readonly size: Share;
  /** The key of the label over whose values the nodes are spread. */
  readonly spread: string | null;
}

/** The placement as the API returns it. */
export type PlacementView = JsonOf<typeof placement>;

/** Requests a node's load in percent. Resolves with null if the node does not respond, which excludes it. */
export type AskBusy = (node: NodeFacts, withinMs?: number) => Promise<number | null>;

/**
 * Ranks the nodes that could run a command, ignoring load. If there are none, throws a fault that lists what each node
 * lacks. `seed` varies the order between requests.
 */
export function fitting(status: StatusView, constraints: PlacementConstraints, seed: string): Choice {
  const members = membersOf(status);
  const nodes = members.map(taskFacts);
  const request = requestOf(constraints, members, seed);
  if (constraints.on !== null) return chosenByPerson(members, constraints.on, request);
  const choice = choose(nodes, request);
  if (choice.ranked.length === 0) throw nobodyFits(choice, nodes.length);
  return choice;
}

/**
 * Ranks the nodes that could run a command, after asking the best of them for their load. Throws if none accepts work.
 */
export async function place(
  status: StatusView,
  constraints: PlacementConstraints,
  seed: string,
  askBusy: AskBusy,
): Promise<Choice> {
  const first = fitting(status, constraints, seed);
  if (constraints.on !== null) return first;
  const best = first.ranked.slice(0, LIMITS.askedMax).map(({ node }) => node);
  // A preference outranks load, so the preferred node gets longer to respond.
  const timeoutMsAt = (at: number): number =>
    at === 0 && first.deciding === DECIDED_BY_PREFERENCE ? LIMITS.preferredMsMax : LIMITS.askedMsMax;
  const asked = await Promise.all(
    best.map(async (node, at) => ({ ...node, busyPercent: await askBusy(node, timeoutMsAt(at)) })),
  );
  const willing = asked.filter(({ busyPercent }) => busyPercent !== null);
  if (willing.length === 0)
    throw new Fault(
      ERROR_CODE.noNodeAcceptsTask,
      `${asked.map(({ name }) => name).join(', ')}: not accepting work from this node now`,
    );
  const choice = { ...choose(willing, requestOf(constraints, membersOf(status), seed)), fitting: first.fitting };
  const [favourite] = asked;
  return favourite?.busyPercent === null
    ? {
        ...choice,
        deciding: `${favourite.name} is unresponsive or not accepting work; among the others: ${choice.deciding ?? ''}`,
      }
    : choice;
}

/**
 * Chooses the requested number of nodes for a command, or throws. Every suitable node is asked for its load, because
 * the best node for each label value may be anywhere in the ranking.
 */
export async function placeSet(
  status: StatusView,
  { command, size, spread, ...constraints }: SetConstraints,
  askBusy: AskBusy,
): Promise<Choice> {
  const nodes = membersOf(status).map(taskFacts);
  const request = requestOf(constraints, membersOf(status), command.join('\0'));
  if (size.count === 0) throw new Fault(ERROR_CODE.invalidTask, 'the number of nodes must be at least 1');
  if (spread !== null && !nodes.some(({ skills }) => skills.some((skill) => skill.startsWith(`${spread}=`))))
    throw new Fault(ERROR_CODE.noNodeMeetsRequirements, `no node has a label '${spread}' to spread by`);
  const able = nodes.filter((node) => missesOf(node, request.needs).length === 0);
  if (able.length === 0) throw nobodyFits(choose(nodes, request), nodes.length);
  const count = atLeastOne(size, able.length);
  if (able.length < count) {
    const { misses } = choose(
      nodes.filter((node) => !able.includes(node)),
      request,
    );
    const lacks = misses.slice(0, LIMITS.askedMax).map(({ node, misses: all }) => `${node.name}: ${all.join(', ')}`);
    throw new Fault(
      ERROR_CODE.noNodeMeetsRequirements,
      [`${String(count)} nodes were requested, but only ${String(able.length)} meet the requirements`, ...lacks].join(
        '; ',
      ),
    );
  }
  const asked = await Promise.all(able.map(async (node) => ({ ...node, busyPercent: await askBusy(node) })));
  const willing = asked.filter(({ busyPercent }) => busyPercent !== null && busyPercent < LIMITS.fullPercent);
  if (willing.length < count)
    throw new Fault(
      ERROR_CODE.noNodeAcceptsTask,
      `${String(count)} nodes were requested, but only ${String(willing.length)} accept work from this node now`,
    );
  return { ...chooseSet(willing, request, { count, spread }), fitting: able.length };
}

function requestOf(
  { needs, prefers, holders }: Omit<PlacementConstraints, 'on'>,
  members: readonly NodeView[],
  seed: string,
): Request {
  const nodes = members.map(taskFacts);
  const request = { needs: termsOf(needs, nodes), preferences: termsOf(prefers, nodes), seed };
  if (holders === undefined) return request;
  const oneOf = (aids: readonly string[], miss: string): Term => ({
    text: 'store',
    what: 'store',
    miss: ({ aid }) => (aids.includes(aid) ? null : miss),
  });
  const withKey = members.filter(({ self, access }) => self || access?.rights.work === true).map(({ aid }) => aid);
  return {
    needs: [...request.needs, oneOf(withKey, 'may not use the store until `robonet node verify`')],
    preferences: [...request.preferences, oneOf(holders, 'does not hold the input')],
    seed,
  };
}

/**
 * Returns the node that the user named as the only choice. It skips the trust and load checks, but must meet `needs`.
 */
function chosenByPerson(members: readonly NodeView[], on: string, request: Request): Choice {
  const member = findMember(members, on);
  const node = taskFacts(member);
  if (member.access?.suspended === 'quarantine' && member.link === 'failing')
    throw new Fault(
      ERROR_CODE.noNodeMeetsRequirements,
      `${node.name} cannot run it: Sentinel has restricted it, and it is not connected`,
      {
        next: inTerminal(`Run \`robonet sentinel explain ${node.name}\`.`),
      },
    );
  const misses = missesOf({ ...node, trusted: true, troubles: [] }, request.needs);
  if (misses.length > 0)
    throw new Fault(ERROR_CODE.noNodeMeetsRequirements, `${node.name} cannot run it: ${misses.join(', ')}`, {
      next: node.online
        ? inTerminal('Name another node with --on, or omit --on to let the mesh choose.')
        : inTerminal('Bring it online, or name another node with --on.'),
    });
  const { ranked } = choose([{ ...node, trusted: true, troubles: [] }], request);
  return { ranked, fitting: 1, deciding: 'selected by name', misses: [] };
}

export function placementView({ ranked, fitting, deciding }: Choice): PlacementView {
  const candidates = ranked.map(({ node: { aid, name, busyPercent }, merits, score }) => ({
    aid,
    name,
    score,
    merits: { ...merits },
    busyPercent,
  }));
  return { candidates, fitting, deciding: deciding ?? '' };
}
