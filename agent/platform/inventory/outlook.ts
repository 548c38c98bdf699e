/** The mesh as it would be after a change. Features compare it with the mesh as it is (docs/internals/dependencies.md). */
import { isDeepStrictEqual } from 'node:util';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';
import type { AccessView, NodeView } from '#mesh/node/state/views.ts';
import type { Supposition, VoterForecast } from '#mesh/node/voters/voter-forecast.ts';
import type { Holder } from '../authority/dependants.ts';
import { isPermanent, type NodeChange } from '../health/consequence.ts';
import { withSettings } from '../peers/announcer.ts';
import { Members } from '../peers/members.ts';
import type { NodeEdit } from './node-edit.ts';

/** A node that is taken out, or gets a new address. `node` is the member as it is now. */
export interface Outage {
  readonly node: NodeView;
  readonly change: NodeChange;
}

export interface Outlook {
  /** What is done to each node, by identity. */
  readonly edits: ReadonlyMap<string, NodeEdit>;
  readonly outages: readonly Outage[];
  /** The members afterwards, once the mesh has chosen its voters anew. A drained node counts as switched off. */
  readonly members: Members;
  /** How many voters must be online afterwards. */
  readonly quorum: number;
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
  const edited = mesh.members.list().map((member) => withEdit(member, edits.get(member.aid)));
  const { voters, quorum } = votersAfter(mesh, edited, isLasting ? edits : new Map());
  const staying = edited
    .filter(({ aid }) => !leavesMesh(edits.get(aid)))
    .map((member) => ({ ...member, voter: voters.includes(member.aid) }));
  return {
    edits,
    outages: named.flatMap(({ edit: { change }, node }) => (change === undefined ? [] : [{ node, change }])),
    members: Members.supposing(mesh.node.ownStatus(), staying),
    quorum,
    isLasting,
    holder: holder ?? holderAmong(edits),
  };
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
): VoterForecast {
  const voters = members.list().flatMap(({ aid, voter }) => (voter ? [aid] : []));
  const present = { voters, quorum: node.ownStatus().mesh?.quorum ?? 1 };
  if (edits.size === 0) return present;
  const supposed = new Map<string, Supposition>();
  for (const { aid, capabilities } of edited) {
    const edit = edits.get(aid);
    if (edit === undefined) continue;
    const losesVote = leavesMesh(edit) || edit.remote === true;
    supposed.set(aid, { capabilities, hasVote: losesVote ? false : edit.voter });
  }
  const forecast = node.forecastVoters(supposed);
  const unedited = node.forecastVoters(new Map());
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
