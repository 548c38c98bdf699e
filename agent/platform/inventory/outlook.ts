/** The mesh as it would be after a change. Features compare it with the mesh as it is (docs/internals/dependencies.md). */
import { isDeepStrictEqual } from 'node:util';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { AccessView, NodeView } from '#mesh/node/state/views.ts';
import type { Supposition, VoterForecast } from '#mesh/node/voters/voter-forecast.ts';
import type { Holder } from '../authority/dependants.ts';
import { listOf } from '../contract/answers.ts';
import { isPermanent, type NodeChange } from '../health/consequence.ts';
import { withSettings } from '../peers/announcer.ts';
import { Members } from '../peers/members.ts';
import { isRemote } from '../peers/remote.ts';
import type { NodeEdit } from './node-edit.ts';

/** A node that is taken out, or gets a new address. `node` is the member as it is now. */
export interface Outage {
  readonly node: NodeView;
  readonly change: NodeChange;
}

/** A state of the mesh on which placement can run. */
export interface SupposedMesh {
  /** What is done to each node, by identity. */
  readonly edits: ReadonlyMap<string, NodeEdit>;
  /** The members afterwards, once the mesh has chosen its voters anew. A drained node counts as switched off. */
  readonly members: Members;
  /** How many voters must be online afterwards. */
  readonly quorum: number;
}

/** The mesh once its offline nodes are back, without the change and with it. */
export interface Recovery {
  /** The offline nodes that return after the change. One that the change takes out is back only in `before`. */
  readonly nodes: readonly NodeView[];
  readonly before: SupposedMesh;
  readonly after: SupposedMesh;
}

export interface Outlook extends SupposedMesh {
  readonly outages: readonly Outage[];
  /** Set for a lasting change while nodes are offline, because some of its effects then appear only on their return. */
  readonly recovery?: Recovery | undefined;
  /** False if the mesh returns to its present state by itself, as after a reboot. */
  readonly isLasting: boolean;
  /** The operator or node whose rights end. */
  readonly holder: Holder | undefined;
}

interface Mesh {
  readonly node: Pick<MeshNode, 'forecastVoters' | 'ownStatus'>;
  readonly members: Members;
}

/** Throws if an edit names no member. `holder` defaults to the node that leaves or becomes a remote device. */
export function outlookOf(mesh: Mesh, given: readonly NodeEdit[], holder?: Holder): Outlook {
  const named = given.map((edit) => ({ edit, node: mesh.members.find(edit.node) }));
  const edits = new Map(named.map(({ edit, node }) => [node.aid, edit]));
  const isLasting = given.some(({ change }) => change !== 'stop' && change !== 'readdress');
  const away = mesh.members.list().filter(isExpectedBack);
  const returning = away.filter(({ aid }) => edits.get(aid)?.change === undefined);
  const hasRecovery = isLasting && away.length > 0;
  return {
    ...suppose(mesh, edits, isLasting, []),
    outages: named.flatMap(({ edit: { change }, node }) => (change === undefined ? [] : [{ node, change }])),
    recovery: hasRecovery
      ? {
          nodes: returning,
          before: suppose(mesh, new Map(), false, away),
          after: suppose(mesh, edits, true, returning),
        }
      : undefined,
    isLasting,
    holder: holder ?? holderAmong(edits),
  };
}

function isExpectedBack(member: NodeView): boolean {
  const isOffline = !member.self && member.liveness !== 'up';
  const isInService = member.capabilities?.drain === undefined;
  return isOffline && isInService && !isRemote(member);
}

/** Applies the edits to a copy of the member list, in which the nodes of `back` are online. */
function suppose(
  mesh: Mesh,
  edits: ReadonlyMap<string, NodeEdit>,
  choosesVoters: boolean,
  back: readonly NodeView[],
): SupposedMesh {
  const isBack = (node: string): boolean => back.some(({ aid }) => aid === node);
  const edited = mesh.members
    .list()
    .map((member): NodeView => (isBack(member.aid) ? { ...member, liveness: 'up' } : member))
    .map((member) => withEdit(member, edits.get(member.aid)));
  const { voters, quorum } = votersAfter(mesh, edited, choosesVoters ? edits : new Map(), back);
  const staying = edited
    .filter(({ aid }) => !leavesMesh(edits.get(aid)))
    .map((member) => ({ ...member, voter: voters.includes(member.aid) }));
  return { edits, members: Members.supposing(mesh.node.ownStatus(), staying), quorum };
}

/** Returns the words that begin a statement about the time after a recovery. Empty if no node returns. */
export function onceBack({ nodes }: Recovery): string {
  if (nodes.length === 0) return '';
  return `once ${listOf(nodes.map(({ name }) => name))} ${nodes.length > 1 ? 'are' : 'is'} back, `;
}

export const isOnlineIn = ({ members }: Pick<Outlook, 'members'>, node: string): boolean =>
  members.online().some(({ aid }) => aid === node);

const leavesMesh = (edit: NodeEdit | undefined): boolean => edit?.change !== undefined && isPermanent(edit.change);

function withEdit(member: NodeView, edit: NodeEdit | undefined): NodeView {
  if (edit === undefined) return member;
  const { change, settings = {}, remote } = edit;
  const { capabilities, access, ...rest } = withSettings(member, settings);
  const goesOff = change === 'stop' || change === 'drain';
  return {
    ...rest,
    capabilities: capabilities && { ...capabilities, ...(change === 'drain' && { drain: 'done' }) },
    access: access && remote !== undefined ? markedAs(access, remote) : access,
    // Every feature takes its own node to be online.
    ...(goesOff && { liveness: 'stopped', self: false }),
  };
}

function markedAs({ remote: _present, ...access }: AccessView, isRemote: boolean): AccessView {
  return isRemote ? { ...access, remote: true } : access;
}

/** Returns the present voters unless the edits alter the mesh's choice, so that a plan claims no unrelated change. */
function votersAfter(
  { node, members }: Mesh,
  edited: readonly NodeView[],
  edits: ReadonlyMap<string, NodeEdit>,
  back: readonly NodeView[],
): VoterForecast {
  const voters = members.list().flatMap(({ aid, voter }) => (voter ? [aid] : []));
  const present = { voters, quorum: node.ownStatus().mesh?.quorum ?? 1 };
  if (edits.size === 0) return present;
  const returns = new Map(back.map(({ aid, capabilities }) => [aid, { capabilities, isBack: true }]));
  const supposed = new Map<string, Supposition>(returns);
  for (const { aid, capabilities } of edited) {
    const edit = edits.get(aid);
    if (edit === undefined) continue;
    const losesVote = leavesMesh(edit) || edit.remote === true;
    supposed.set(aid, { capabilities, hasVote: losesVote ? false : edit.voter, isBack: returns.has(aid) });
  }
  const forecast = node.forecastVoters(supposed);
  const unedited = node.forecastVoters(returns);
  const isUnrelated = isDeepStrictEqual(new Set(forecast.voters), new Set(unedited.voters));
  const isOrdered = [...supposed.values()].some(({ hasVote }) => hasVote === true);
  return isUnrelated && !isOrdered ? present : forecast;
}

function holderAmong(edits: ReadonlyMap<string, NodeEdit>): Holder | undefined {
  for (const [node, edit] of edits) {
    if (leavesMesh(edit)) return { node, isBan: edit.change === 'ban' };
    if (edit.remote === true) return { node, isBan: false, becomesRemote: true };
  }
  return undefined;
}
