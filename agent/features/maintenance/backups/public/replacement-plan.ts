/** Plans a replacement. */
import { forgetRemedy } from '#agent/platform/health/common-remedies.ts';
import type { ClientOptions } from '#agent/api/client.ts';
import { findNode } from '#agent/cli/find-node.ts';
import { editStep } from '#agent/features/cluster/config/public/diff-lines.ts';
import { errors } from '#agent/features/cluster/config/public/errors.ts';
import { lossesOfDeparture } from '#agent/features/cluster/members/public/only-copies.ts';
import { confirmationWrite, definitionWrite } from '#agent/features/deploy/services/public/restored-writes.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { DataLoss } from '#core/errors/loss.ts';
import { parseFingerprint } from '#mesh/hcth/identity-text.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { type Board, digestOf, type Replacement } from './replacement.ts';
import { adoptionsOf } from './replacement-adoptions.ts';
import { type App, appsOf, describeApp, describeNodeSet, nodeSetsOf, repinned } from './replacement-apps.ts';
import { scheduleInput } from './replacement-writes.ts';
import { type SignedWrite, signedWritesOf } from './signed-writes.ts';

export interface ReplacementPlan {
  readonly input: Omit<Replacement, 'by' | 'reason'>;
  /** The former node. Undefined once it is no longer a member. */
  readonly former: NodeView | undefined;
  /** The data of which the former node may have the only copy. */
  readonly losses: readonly DataLoss[];
  /** True if the recovery key is needed, because only a backup may still have the private values of an app. */
  readonly needsKey: boolean;
  /** The secrets that only the former identity could decrypt, and that no backup returns. */
  readonly lostSecrets: readonly string[];
  /** The steps of the plan, each worded to complete "Would …". */
  readonly steps: readonly string[];
}

/**
 * Plans how a machine takes the place of its former identity. `reference` names a node, or is the fingerprint or
 * identity of a waiting machine.
 */
export async function planReplacement(api: ApiCaller<ClientOptions>, reference: string): Promise<ReplacementPlan> {
  const status = await api.call('status', {});
  const waiting = status.requests.find(
    (each) => each.aid === reference || each.fingerprint === parseFingerprint(reference),
  );
  const machine = waiting ?? findNode(status, reference);
  const board = await findBoard(api, machine);
  const { aid, name, formerAid, wasVoter, dataDisk } = board;
  const former = status.nodes.find((node) => node.aid === formerAid);
  const { change } = waiting ? {} : await api.call('config.change', { restore: aid, dryRun: true }, { timeoutMs: 0 });
  const apps = await appsOf(api, board);
  const sets = await nodeSetsOf(api, board);
  const names = await namesOf(api, board);
  const adoptions = await adoptionsOf(api, board);
  const lost = (await api.call('secrets.list', {}))
    .filter(({ nodes, sharedWith = [] }) => [...nodes, ...sharedWith].every((reader) => reader === former?.name))
    .map((secret) => secret.name);
  const schedules = (await api.call('backups.dependants', { node: formerAid })).flatMap(({ adoption }) => {
    const { node, ...settings } = adoption?.input ?? {};
    return node === formerAid ? [scheduleInput.parse(settings)] : [];
  });
  const steps = [
    `give ${machine.name} (${machine.fingerprint}) the name, labels, settings${wasVoter ? ', vote' : ''} and secrets of ${name}, and trust it with the passwords of all apps, also pinned ones`,
    ...adoptions.map(({ what }) => `keep ${what} running with your rights, since it was set up on ${name}`),
    ...(former ? [`permanently close the former identity of ${name} (${former.fingerprint})`] : []),
    ...(change?.edits ?? []).map(editStep),
    ...(dataDisk === undefined ? [] : ['use its data disk again, which must be connected']),
    ...apps.map((app) => describeApp(app, board, lost)),
    ...sets.map((set) => describeNodeSet(set, board)),
    ...names.map((each) => `let ${each.name}.local lead to port ${each.port} again`),
    ...schedules.map(({ path }) => `continue the backup to ${path}`),
  ];
  const passwords = lost.filter((each) => appOfSecret(each) !== undefined);
  const backedUp = [...apps.filter(({ volumes }) => volumes !== 'failed-over'), ...sets].filter(
    ({ backup }) => backup !== undefined,
  );
  const input = {
    board,
    apps: apps.map((app) => ({ name: app.name, digest: digestOf(repinned(app.spec, board)) })),
    adoptions: adoptions.map(({ what, digest }) => ({ what, digest })),
    sets: sets.map((set) => ({ name: set.name, hasSubstitute: set.substitute !== undefined })),
    names,
    schedules,
    sources: [...new Set((await api.call('backups.list', {})).map(({ path }) => path))],
    restorable: [
      ...new Set([...backedUp.map((each) => each.name), ...passwords.flatMap((each) => appOfSecret(each) ?? [])]),
    ],
    writes: writesOf(board, apps, passwords),
  };
  const { losses = [] } = former === undefined ? {} : await lossesOfDeparture(api, 'close', former);
  const lostSecrets = lost.filter((each) => !passwords.includes(each));
  return { input, former, losses, lostSecrets, steps, needsKey: passwords.length > 0 };
}

/** Returns the former node that this machine replaces. Throws unless that node is known and switched off. */
export async function findBoard(
  api: ApiCaller,
  { aid, fingerprint, name }: Pick<Board, 'aid' | 'fingerprint' | 'name'>,
): Promise<Board> {
  const { formerAid = '', former } = (await api.call('config.reflashed', {})).find((each) => each.aid === aid) ?? {};
  if (former === undefined)
    throw new Fault(errors.invalidSetting, `${name} is offline, or is not known as the board of an offline node`, {
      next: advise`Run this through an updated member that knew the board. ${inTerminal('For another board, first run `robonet node close OLD --replaced-by NEW`.')}`,
    });
  const { mayBeRunning, settings = {}, ...known } = former;
  if (mayBeRunning)
    throw new Fault(
      ERROR_CODE.membershipChangeImpossible,
      `${former.name} may still be running, so it is not replaced`,
      advise`Switch it off, and try again in a minute. If another machine has its address now, first run ${forgetRemedy(former.name)}.`,
    );
  return { ...known, settings, aid, fingerprint, formerAid };
}

function writesOf(board: Board, apps: readonly App[], secrets: readonly string[]): SignedWrite[] {
  const pinned = apps.filter(({ spec }) => spec.on.includes(board.formerAid));
  return signedWritesOf([
    confirmationWrite(board.aid),
    ...pinned.map(({ name, spec }) => definitionWrite(name, repinned(spec, board))),
    // Only the backup has the secrets' values, so any value is approved.
    ...secrets.map((name) => ({ key: `secrets/approved/${name}`, value: {}, except: ['*'] })),
  ]);
}

/** Returns the names from `name add` that lead to the former identity, or that it added without an operator key. */
async function namesOf(api: ApiCaller, { aid, formerAid }: Board): Promise<Replacement['names']> {
  const ending = await api.call('ingress.dependants', { node: formerAid });
  return (await api.call('ingress.list', {})).flatMap(({ name, target }) => {
    if (target === undefined) return [];
    const isAffected = target.on.includes(formerAid) || ending.some(({ what }) => what === `name ${name}`);
    const on = [...new Set(target.on.map((node) => (node === formerAid ? aid : node)))];
    return isAffected ? [{ name, port: target.port, on, allow: [...(target.allow ?? [])] }] : [];
  });
}
