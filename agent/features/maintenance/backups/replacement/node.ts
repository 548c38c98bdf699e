/** The parts of a replacement that belong to the node itself: settings, vote, packages, disks and secrets. */
import { awaitChange, UNCHANGED } from '#agent/features/cluster/config/public/await-change.ts';
import { addVoteStep } from '#agent/features/cluster/voters/public/vote-steps.ts';
import { preparationRequests } from '#agent/features/deploy/services/public/preparation-requests.ts';
import { refused } from '#agent/features/deploy/volumes/public/errors.ts';
import { isMounted, mountPointOf, refusal, usableOn } from '#agent/features/maintenance/disks/public/use-disk.ts';
import { appOfSecret } from '#agent/features/security/secrets/public/app-secrets.ts';
import { reporterOf } from '#agent/platform/contract/work-context.ts';
import { isTransient } from '#agent/platform/operations/rules.ts';
import { advise, inTerminal } from '#core/errors/advice.ts';
import { Fault } from '#core/errors/fault.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { adoptionsOf } from '../public/replacement-adoptions.ts';
import { errors } from '../storage/errors.ts';
import { type Context, until } from './parts.ts';
import { restoreFromBackup } from './restore.ts';

/**
 * Makes the owner the author of one item that the former node set up. Does nothing if the item is no longer listed,
 * because it has another author by now.
 */
export async function adopt({ input, platform, callApproved }: Context, digest: string): Promise<void> {
  const due = (await adoptionsOf(platform.api, input.board)).find((each) => each.digest === digest);
  if (due !== undefined) await callApproved(due.method, due.input as never);
}

export async function restoreSettings(context: Context): Promise<void> {
  const { input, platform, signal, callApproved, emit } = context;
  const { board, by, reason } = input;
  const { change } = await callApproved('config.change', { restore: board.aid, by, reason });
  const delivery =
    change === null ? UNCHANGED : await awaitChange(platform.api, change, { output: reporterOf(emit), signal });
  emit({ kind: 'data', data: { delivery } });
  await until(context, 'it has not been renamed', () => platform.members.get(board.aid)?.name === board.name);
}

/**
 * Makes the new node a voter, unless the mesh needs no further voter. The mesh may be adding this node at the same
 * time, or may have added another node.
 */
export function giveVote(context: Context): Promise<void> {
  const { aid } = context.input.board;
  return until(context, 'it has not become a voter', async () => {
    const { nodes, approvals } = context.platform.node.status();
    const voters = nodes.filter(({ voter }) => voter);
    const isComplete = voters.length % 2 === 1 && (voters.length > 1 || nodes.length === 2);
    if (isComplete || voters.some((node) => node.aid === aid)) return true;
    if (approvals.some(({ operation }) => operation === 'voter-add')) return false;
    await addVoteStep(context, aid);
    return true;
  });
}

export async function prepare(context: Context): Promise<void> {
  const { input, platform, callApproved } = context;
  const query = { node: input.board.aid, replaces: input.board.formerAid };
  const needs = await platform.api.call('services.node-needs', query);
  const secrets = needs.secrets.filter(({ from }) => from !== null);
  for (const { operation } of preparationRequests({ ...needs, secrets }))
    await callApproved('approvals.request', operation);
  const isReady = async (): Promise<boolean> => !(await platform.api.call('services.node-needs', query)).packages;
  await until(context, 'its packages are not ready', isReady);
}

/** Uses the node's former data disk again, without erasing anything. */
export async function useOwnDisk(context: Context): Promise<void> {
  const { input, platform, callApproved } = context;
  const { aid: node, name, dataDisk = '' } = input.board;
  const { disks, path, move } = await platform.api.call('disks.list', { node });
  if (path === null && move === null) {
    const disk = disks.find(({ contents }) => contents.some(({ uuid }) => uuid?.startsWith(dataDisk) === true))?.device;
    if (disk === undefined)
      throw refused(
        'it was not found',
        advise`Connect it. ${inTerminal('If you mounted it yourself, choose it with `robonet store disk`.')} Then restore ${name} again.`,
      );
    await callApproved('approvals.request', { name: 'disks.use', input: { disk, replace: false }, nodes: [node] });
  }
  const hasEnded = async (): Promise<boolean> => (await platform.api.call('disks.list', { node })).move === null;
  await until(context, 'the move to it has not ended', hasEnded);
}

/** Mounts the disk that holds `path`, if the former system's agent mounted it. Erases nothing. */
export async function mountDisk({ input: { board }, platform, callApproved }: Context, path: string): Promise<void> {
  if (!path.startsWith(mountPointOf(''))) return;
  const { disks } = await platform.api.call('disks.list', { node: board.aid });
  const disk = disks.find((each) => `${path}/`.startsWith(`${mountPointOf(usableOn(each)?.uuid ?? '')}/`));
  if (disk === undefined) throw refusal('it was not found', 'Connect it, and use it for backups under Set-up.');
  const input = { disk: disk.device, replace: false };
  if (!isMounted(disk)) await callApproved('approvals.request', { name: 'disks.mount', input, nodes: [board.aid] });
}

export async function lostSecrets({ input: { board }, platform }: Context): Promise<readonly string[]> {
  const { secrets } = await platform.api.call('services.node-needs', { node: board.aid, replaces: board.formerAid });
  return secrets.filter(({ from }) => from === null).map(({ name }) => name);
}

/**
 * Restores a secret from the backup. Only an app's private values are restored, because their names identify their
 * content; any other secret may have changed since the backup.
 */
export async function restoreSecret(context: Context, secret: string): Promise<void> {
  const { input, platform, signal } = context;
  const app = appOfSecret(secret);
  if (app === undefined)
    throw new Fault(errors.nodePartlyRestored, 'no online node can read them', {
      next: inTerminal(`Set them again with \`robonet secret set ${secret} --on ${input.board.name}\`.`),
    });
  let cause = 'the backup lacks them';
  try {
    const { from } = await platform.api.call('backups.locate', { app });
    await restoreFromBackup(context, { app, secret, from });
  } catch (error) {
    if (signal.aborted || isTransient(error)) throw error;
    cause = messageOf(error);
  }
  const next = inTerminal(
    `Restore ${input.board.name} again with the recovery key, or enter them again: under the app's Variables, by pasting the app, or with \`robonet app up\`.`,
  );
  if ((await lostSecrets(context)).includes(secret)) throw new Fault(errors.nodePartlyRestored, cause, { next });
}
