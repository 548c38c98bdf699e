/**
 * Gives a board with a new system the place of its former identity, for the command and the page. Each step needs the
 * owner's signature, and follows from the mesh's present state, so that a second run continues an interrupted one.
 */
import { findNode } from '#agent/cli/find-node.ts';
import { diffLines } from '#agent/features/cluster/config/public/diff-lines.ts';
import { errors } from '#agent/features/cluster/config/public/errors.ts';
import { awaitVoteRemoval } from '#agent/features/cluster/voters/public/hand-over.ts';
import { preparationRequests } from '#agent/features/deploy/services/public/preparation-requests.ts';
import { isMounted, mountPointOf, refusal, usableOn } from '#agent/features/maintenance/disks/public/use-disk.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import type { Api, InputOf } from '#agent/platform/contract/contract.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type App, appsOf, describeApp, endRecovery, returnApp, useOwnDisk } from './replacement-apps.ts';
import { type Board, type Caller, type Performer, until } from './replacement-parts.ts';
import { describeNodeSet, type NodeSet, nodeSetsOf, returnNodeSet } from './replacement-sets.ts';
import { type ListedLosses, lossesOfDeparture } from '#agent/features/cluster/members/public/only-copies.ts';

type Name = InputOf<Api['ingress.add']>;
type Schedule = InputOf<Api['backups.schedule']>;

export interface Replacement extends ListedLosses {
  readonly board: Board;
  /** Undefined once it is no member. */
  readonly former: NodeView | undefined;
  readonly apps: readonly App[];
  readonly sets: readonly NodeSet[];
  readonly names: readonly Name[];
  readonly schedules: readonly Schedule[];
  /** Only a backup may still have the private values of an app. */
  readonly needsKey: boolean;
  /** Each completes "Would …". */
  readonly steps: readonly string[];
}

/** `reference` is a member, or the fingerprint or identity of a waiting machine. */
export async function planReplacement(api: Caller, reference: string): Promise<Replacement> {
  const status = await api.call('status', {});
  const waiting = status.requests.find(
    (each) => each.aid === reference || each.fingerprint === parseFingerprint(reference),
  );
  const machine = waiting ?? findNode(status, reference);
  const board = await findBoard(api, machine);
  const { aid, name, formerAid, wasVoter, dataDisk } = board;
  const former = status.nodes.find((node) => node.aid === formerAid);
  const { change } = waiting ? {} : await api.call('config.change', { restore: aid, dryRun: true }, { timeoutMs: 0 });
  const apps = await appsOf(api, board, former !== undefined);
  const lost = (await api.call('secrets.list', {}))
    .filter(({ nodes, sharedWith = [] }) => [...nodes, ...sharedWith].every((reader) => reader === former?.name))
    .map((secret) => secret.name);
  const adoptions = (await api.call('backups.dependants', { node: formerAid })).map(({ adoption }) => adoption?.input);
  const schedules = adoptions.filter((input) => input?.['node'] === formerAid) as Schedule[];
  const names = await namesOf(api, board);
  const sets = await nodeSetsOf(api, board);
  const steps = [
    `give ${machine.name} (${machine.fingerprint}) the name, labels, settings${wasVoter ? ', vote' : ''} and secrets of ${name}, and trust it with the passwords of all apps, also pinned ones`,
    ...(former ? [`permanently close the former identity of ${name} (${former.fingerprint})`] : []),
    ...(change ? diffLines(change).map((line) => `apply ${line}`) : []),
    ...(dataDisk === undefined ? [] : ['use its data disk again, which must be connected']),
    ...apps.map((app) => describeApp(app, board, lost)),
    ...schedules.map(({ path }) => `continue the backup to ${path}`),
    ...sets.map((set) => describeNodeSet(set, board)),
    ...names.map((each) => `let ${each.name}.local lead to port ${each.port} again`),
  ];
  const needsKey = lost.some((each) => appOfSecret(each) !== undefined);
  const listed = former === undefined ? { losses: [], acceptance: {} } : await lossesOfDeparture(api, 'close', former);
  return { ...listed, board, former, apps, sets, names, schedules, steps, needsKey };
}

/** The names from `name add` that lead to the former identity, or that it added without a key. */
async function namesOf(api: Caller, { aid, formerAid }: Board): Promise<readonly Name[]> {
  const ending = await api.call('ingress.dependants', { node: formerAid });
  return (await api.call('ingress.list', {})).flatMap(({ name, target }) => {
    if (target === undefined) return [];
    const isAffected = target.on.includes(formerAid) || ending.some(({ what }) => what === `name ${name}`);
    const on = [...new Set(target.on.map((node) => (node === formerAid ? aid : node)))];
    return isAffected ? [{ ...target, name, on }] : [];
  });
}

/** Throws unless the former machine is known and off. */
async function findBoard(
  api: Caller,
  { aid, fingerprint, name }: Pick<Board, 'aid' | 'fingerprint' | 'name'>,
): Promise<Board> {
  const { formerAid = '', former } = (await api.call('config.reflashed', {})).find((each) => each.aid === aid) ?? {};
  if (former === undefined)
    throw new Fault(errors['RN-CONFIG-001'], `${name} is offline, or is not known as the board of an offline node`, {
      next: 'Run this through an updated member that knew the board. For another board, first run `robonet node close OLD --replaced-by NEW`.',
    });
  if (former.mayBeRunning)
    throw new Fault('RN-MESH-027', `${former.name} may still be running, so it is not replaced`, {
      next: `Switch it off, and try again in a minute. If another device has its address now, first run \`robonet node forget ${former.name}\`.`,
    });
  return { ...former, aid, fingerprint, formerAid };
}

/** Returns a message for each part that is not back. One that fails does not stop the others. */
export async function replace(performer: Performer, plan: Replacement): Promise<readonly string[]> {
  const { board, apps, sets, names, schedules } = plan;
  const { api, callApproved, progress, signal } = performer;
  await takeIdentity(performer, plan);
  const failures: string[] = [];
  const attempt = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    progress(`Restoring ${what}…`);
    try {
      await work();
    } catch (error) {
      if (!isFault(error) || signal.aborted) throw error;
      failures.push(`Not restored: ${what}: ${error.message}. ${error.next}`);
    }
  };
  await attempt('its name and labels', async () => {
    await performer.restoreSettings();
    await until(
      performer,
      'it has not been renamed',
      async () => (await memberOf(api, board.aid))?.name === board.name,
    );
  });
  if (board.wasVoter) await attempt('its vote', () => giveVote(performer, board));
  await attempt('its packages and secrets', () => prepare(performer, board));
  if (board.dataDisk !== undefined) await attempt('its data disk', () => useOwnDisk(performer, board));
  for (const { path } of schedules) await attempt(`the disk of ${path}`, () => mountDisk(performer, board, path));
  for (const secret of await lostSecrets(api, board))
    await attempt(`the passwords of ${appOfSecret(secret) ?? secret}`, () => restoreSecret(performer, board, secret));
  for (const { name, spec } of apps) {
    // A standby may have taken over since the plan was made.
    const app = (await appsOf(api, board, false)).find((each) => each.name === name);
    if (app !== undefined) await attempt(name, () => returnApp(performer, board, { ...app, spec }));
  }
  for (const { name, substitute } of sets) {
    // The restore of a whole app may have returned it.
    const set = (await nodeSetsOf(api, board)).find((each) => each.name === name);
    if (set === undefined) continue;
    await attempt(`the volumes ${name}`, async () => {
      await returnNodeSet(performer, board, set);
      if (substitute !== undefined) await callApproved('volumes.remove', { volume: name });
    });
  }
  for (const each of names) await attempt(`the name ${each.name}`, () => api.call('ingress.add', each));
  // A schedule runs at once, and should find the apps complete.
  for (const each of schedules)
    await attempt(`the backup to ${each.path}`, () => callApproved('backups.schedule', { ...each, node: board.aid }));
  await endRecovery(api, board);
  return failures;
}

const memberOf = async (api: Caller, aid: string): Promise<NodeView | undefined> =>
  (await api.call('status', {})).nodes.find((node) => node.aid === aid);

async function takeIdentity(performer: Performer, { board, acceptance }: Replacement): Promise<void> {
  const { api, callApproved } = performer;
  const { aid, formerAid } = board;
  // The former node may have returned while the owner read the plan.
  if ((await findBoard(api, board)).formerAid !== formerAid) throw new Fault('RN-MESH-027', 'the plan has changed');
  const isVerified = async (): Promise<boolean> => {
    const { liveness, access, capabilities } = (await memberOf(api, aid)) ?? {};
    return liveness === 'up' && access?.admission === 'verified' && capabilities !== null;
  };
  if (!(await isVerified())) await callApproved('services.confirm-node', { node: board.fingerprint });
  await until(performer, 'the new system has not joined', isVerified);
  const former = await memberOf(api, formerAid);
  if (former?.voter === true)
    await awaitVoteRemoval(api, former, performer, () => callApproved('remove-voter', { node: formerAid }));
  if (former !== undefined) await callApproved('close', { node: formerAid, replacedBy: aid, ...acceptance });
}

/** The mesh may be giving it the vote at the same time, or have given that to another node. */
function giveVote(performer: Performer, { aid }: Board): Promise<void> {
  return until(performer, 'it has not become a voter', async () => {
    const { nodes, approvals } = await performer.api.call('status', {});
    const voters = nodes.filter(({ voter }) => voter);
    const isComplete = voters.length % 2 === 1 && (voters.length > 1 || nodes.length === 2);
    if (isComplete || voters.some((node) => node.aid === aid)) return true;
    if (approvals.some(({ operation }) => operation === 'voter-add')) return false;
    await performer.callApproved('add-voter', { node: aid, witness: false });
    return true;
  });
}

async function prepare(performer: Performer, { aid, formerAid }: Board): Promise<void> {
  const { api, callApproved } = performer;
  const query = { node: aid, replaces: formerAid };
  const needs = await api.call('services.node-needs', query);
  const secrets = needs.secrets.filter(({ from }) => from !== null);
  for (const { operation } of preparationRequests({ ...needs, secrets }))
    await callApproved('approvals.request', operation);
  await until(
    performer,
    'its packages are not ready',
    async () => !(await api.call('services.node-needs', query)).packages,
  );
}

async function lostSecrets(api: Caller, { aid, formerAid }: Board): Promise<readonly string[]> {
  const { secrets } = await api.call('services.node-needs', { node: aid, replaces: formerAid });
  return secrets.filter(({ from }) => from === null).map(({ name }) => name);
}

/** Only the private values of apps, whose names identify their content. Another secret may have changed since the backup. */
async function restoreSecret({ api, restore }: Performer, board: Board, secret: string): Promise<void> {
  const app = appOfSecret(secret);
  if (app === undefined) throw new Fault('RN-MESH-023', 'no online node can read them', { next: 'Set them again.' });
  const restoring = api.call('backups.locate', { app }).then(({ from }) => restore({ app, secret, from }));
  const cause = await restoring.then(() => 'the backup lacks them', messageOf);
  const next = `Restore ${board.name} again with the recovery key, or enter them again: under the app's Variables, by pasting the app, or with \`robonet app up\`.`;
  if ((await lostSecrets(api, board)).includes(secret)) throw new Fault('RN-MESH-023', cause, { next });
}

/** Only a disk that the former system's agent mounted. Erases nothing. */
async function mountDisk({ api, callApproved }: Performer, { aid: node }: Board, path: string): Promise<void> {
  if (!path.startsWith(mountPointOf(''))) return;
  const { disks } = await api.call('disks.list', { node }, { timeoutMs: 0 });
  const disk = disks.find((each) => `${path}/`.startsWith(`${mountPointOf(usableOn(each)?.uuid ?? '')}/`));
  if (disk === undefined) throw refusal('it was not found', 'Connect it, and use it for backups under Set-up.');
  const input = { disk: disk.device, replace: false };
  if (!isMounted(disk)) await callApproved('approvals.request', { name: 'disks.mount', input, nodes: [node] });
}
