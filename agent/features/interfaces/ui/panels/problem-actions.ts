/**
 * The buttons for the remedies of problems. Any node can report a remedy, so this file decides which methods get a
 * button, and words the confirmation.
 */
import { describeSnapshot } from '#agent/features/deploy/volumes/public/describe-snapshot.ts';
import { acceptRisk } from '#agent/features/cluster/changes/public/changes.ts';
import { changeSettings } from '#agent/features/cluster/config/public/changes.ts';
import { settleIdentity } from '#agent/features/cluster/identity/public/changes.ts';
import { revokeInvitation } from '#agent/features/cluster/members/public/admission-changes.ts';
import { confirmMachine } from '#agent/features/cluster/onboarding/public/confirm-change.ts';
import { dismissLostFiles } from '#agent/features/cluster/state/public/changes.ts';
import { scheduleNodes } from '#agent/features/maintenance/autoupdate/public/changes.ts';
import { followChannel } from '#agent/features/maintenance/update/public/schedule-changes.ts';
import { releaseNode } from '#agent/features/security/sentinel/public/release-changes.ts';
import { removeKey } from '#agent/features/storage/s3/public/changes.ts';
import { removeStriker } from '#agent/features/work/forge/public/changes.ts';
import { resumePlugin } from '#agent/features/work/plugins/public/changes.ts';
import { stopWorkers } from '#agent/features/work/pools/public/stop-change.ts';
import { drainNode } from '#agent/features/maintenance/nodes/public/drain-changes.ts';
import { adoptWorkflow, removeWorkflow } from '#agent/features/work/workflows/public/saved-changes.ts';
import { acknowledge, adoptRules, unsilence } from '#agent/features/monitoring/alerts/public/changes.ts';
import {
  backUpNow,
  endBackups,
  restoreApp,
  scheduleBackup,
} from '#agent/features/maintenance/backups/public/changes.ts';
import { keyAction } from '#agent/features/maintenance/backups/public/key-action.ts';
import {
  continueRestoreAction,
  restoreMissingAction,
} from '#agent/features/maintenance/backups/public/restore-buttons.ts';
import { setUpRequest } from '#agent/features/maintenance/backups/public/set-up-kind.ts';
import { freeSpace, rebuildIndex } from '#agent/features/storage/objects/public/changes.ts';
import { interfaceActionFor } from '#agent/features/maintenance/board/public/actions.ts';
import {
  cancelUpdateAction,
  retryUpdateAction,
  startUpdateAction,
} from '#agent/features/maintenance/update/public/actions.ts';
import { checkAction } from '#agent/features/maintenance/support/public/actions.ts';
import { diskActionFor } from '#agent/features/maintenance/disks/public/actions.ts';
import { overrideHolds } from '#agent/features/cluster/holds/public/changes.ts';
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { cancelAction, resumeAction } from '#agent/features/cluster/changes/public/operation-actions.ts';
import * as z from 'zod';
import { pruneImages } from '#agent/features/deploy/images/public/changes.ts';
import { removeName, renewCertificate } from '#agent/features/deploy/ingress/public/changes.ts';
import { dismissData, moveApp, removeService, spreadApps } from '#agent/features/deploy/services/public/changes.ts';
import { restartContainers } from '#agent/features/deploy/services/public/replica-changes.ts';
import { runSchedule } from '#agent/features/deploy/services/public/schedule-change.ts';
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import {
  dismissLosses,
  moveVolumes,
  recoverVolumes,
  restoreVolumes,
} from '#agent/features/deploy/volumes/public/data-changes.ts';
import { pruneSnapshots, removeVolumes, setLimit } from '#agent/features/deploy/volumes/public/space-changes.ts';
import type { Api, ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import type { Remedy } from '#agent/platform/health/remedy.ts';
import { confirmAction } from './add-node.ts';
import { forgetAction, prepareAction, rejoinAction, restoreAction, takeOverAction } from './node-actions.ts';
import { cancelRequestAction, powerAction } from './power-actions.ts';
import { systemUpdateAction } from './system-update-action.ts';
import { deployService } from '#agent/features/deploy/services/public/deploy-change.ts';
import { type DeployRequest, deployTarget, type Target } from '#agent/features/deploy/services/public/deployment.ts';

/**
 * Builds the button for a remedy, or returns undefined for none. `names` holds the string fields of the remedy's input.
 * By default the button calls the remedy's method.
 */
type Button<Method extends keyof Api> = (
  names: Readonly<Record<string, string>>,
  input: Remedy['input'],
  api: ApiCaller,
  effect: Remedy['effect'],
) => Omit<Action<Method>, 'method'> | Action | undefined;

const EARLIER_DATA = 'Go back with the earlier data';

const nodeAction = z.object({ action: z.enum(['reboot', 'update-packages']), on: z.tuple([z.string().min(1)]) });
const CLASS_LABELS = { edge: 'Make it an edge node', server: 'Keep it as a server' } as const;
/** A remedy can change no other setting. */
const classChange = z.object({
  edits: z.tuple([z.object({ node: z.string(), key: z.literal('class'), value: z.enum(['edge', 'server']) })]),
});
const chosenMove = z.object({ name: z.string(), to: z.string() });
const preparation = z.object({ name: z.literal('services.prepare-node'), input: z.object({ name: z.string() }) });

/** A remedy cannot bring credentials or a recovery key. */
const backupSettings = setUpRequest.omit({ credentials: true, recoveryKey: true });

/** The methods whose remedy names a node for the terminal, but which the page can call through any node. */
const THROUGH_ANY_NODE: ReadonlySet<string | null> = new Set(['objects.rebuild', 'support.check']);

const BUTTONS: { readonly [Method in keyof Api]?: Button<Method> } = {
  'operations.resume': ({ id = '' }, _, api) => resumeAction(api, id),
  'operations.cancel': ({ id = '' }, _, api) => cancelAction(api, id),
  'alerts.acknowledge': ({ alert = '' }, _, api) => changeAction(api, acknowledge, { alert }, { label: 'Acknowledge' }),
  'alerts.unsilence': ({ id = '' }, _, api) => changeAction(api, unsilence, { id }, { label: 'End the silence' }),
  'status.accept': ({ code = '' }, _, api) => changeAction(api, acceptRisk, { code }, { label: 'Accept' }),
  'volumes.dismiss': ({ volume = '' }, input, api) => {
    const more = Array.isArray(input['more']) ? input['more'].map(String) : [];
    return changeAction(
      api,
      dismissLosses,
      { volume, more },
      { label: more.length > 0 ? 'Dismiss the lost changes' : 'Dismiss' },
    );
  },
  'volumes.move': ({ volume = '', to = '' }, input, api) => {
    const acceptLoss = input['acceptLoss'] === true;
    const look = { label: `Use the copy on ${to}`, danger: acceptLoss };
    return changeAction(api, moveVolumes, { volume, to, acceptLoss }, look);
  },
  'volumes.restore': ({ volume = '', snapshot }, _, api) =>
    changeAction(api, restoreVolumes, { volume, snapshot }, { label: EARLIER_DATA, danger: true }),
  'volumes.take-over-from': ({ node = '' }, _, api) => takeOverAction(api, node),
  'volumes.delete-file': ({ volume = '', path = '' }, _, api) => {
    const warnings = ['The app then starts again, if the disk has room.'];
    return changeAction(api, pruneSnapshots, { volume, path }, { label: 'Delete the file', danger: true, warnings });
  },
  'volumes.remove': ({ volume = '' }, _, api) =>
    changeAction(api, removeVolumes, { volume }, { label: 'Delete the volumes', danger: true }),
  'volumes.prune': ({ volume = '' }, _, api) =>
    changeAction(api, pruneSnapshots, { volume }, { label: 'Free the space', danger: true }),
  'volumes.set-limit': ({ volume = '' }, { bytes }, api) =>
    changeAction(api, setLimit, { volume, bytes: Number(bytes) }, { label: 'Change the limit' }),
  'volumes.recover': ({ on = '', service }, _, api) => {
    const look = service === undefined ? { label: 'Recover' } : { label: 'Use the old copy', danger: true };
    return changeAction(api, recoverVolumes, { on, service }, look);
  },
  'backups.run': ({ path = '', node }, _, api) =>
    changeAction(api, backUpNow, { path, node }, { label: 'Back up now' }),
  'backups.forget': ({ path = '', node }, _, api) =>
    changeAction(api, endBackups, { path, node }, { label: 'End this backup', danger: true }),
  'backups.set-up': (_, input, api, effect) => {
    const { data } = backupSettings.safeParse(input);
    return (
      data && changeAction(api, scheduleBackup, data, { label: effect === 'repairs' ? 'Include it' : 'Leave it out' })
    );
  },
  'backups.recovery-key': (_names, _input, api) => keyAction(api, 'first'),
  'backups.locate': ({ from = '' }, _, api) => restoreMissingAction(api, from),
  'backups.start-restore': ({ node = '', id = '' }, _, api) => continueRestoreAction(api, { node, id }),
  'backups.cancel-restore': ({ id = '' }) => ({
    label: 'End this restore',
    input: { id },
    confirm: 'End this restore? What it has restored stays.',
  }),
  'backups.record-restore': ({ from = '' }) => ({
    label: 'Dismiss',
    input: { from, isSuccessor: false, isFinished: true, missing: [], more: 0 },
    confirm: 'Do without what the restore has left out?',
  }),
  'backups.restore-app': ({ name = '' }, _, api) =>
    changeAction(api, restoreApp, { name }, { label: 'Restore the backup', danger: true }),
  'services.restart': ({ name = '' }, _, api) => deployAction(api, name, { kind: 'restart' }, { label: 'Restart' }),
  'services.stop': ({ name = '' }, _, api) =>
    changeAction(api, removeService, { name }, { label: `Remove ${name}`, danger: true }),
  'services.restart-container': ({ name = '', container = '' }, _, api) =>
    changeAction(api, restartContainers, { name, containers: [container] }, { label: `Restart ${container}` }),
  'services.run-schedule': ({ name = '', schedule = '' }, _, api) =>
    changeAction(api, runSchedule, { name, schedule }, { label: 'Run it now' }),
  'services.rollback': ({ name = '' }, _, api) => deployAction(api, name, { kind: 'rollback' }, { label: 'Roll back' }),
  'services.spread': (_names, { only }, api) => {
    const { data: move } = chosenMove.safeParse(only);
    if (move === undefined) return changeAction(api, spreadApps, {}, { label: 'Spread the apps' });
    return changeAction(api, moveApp, move, { label: `Run it on ${move.to}` });
  },
  'services.deploy': ({ name = '' }, { adopt, target }, api) => {
    if (adopt === true) return adoptAction(api, name);
    const { data } = deployTarget.safeParse(target);
    return data && deployActionFor(api, name, data);
  },
  'ingress.set-https': (_names, _input, api) =>
    changeAction(api, renewCertificate, {}, { label: 'Renew the certificate', after: () => ({ tone: 'active' }) }),
  'services.dismiss': ({ name = '', node = '' }, _, api) =>
    changeAction(api, dismissData, { name, node }, { label: 'Dismiss' }),
  'holds.override': ({ node = '', app }, _, api) =>
    changeAction(api, overrideHolds, { node, app }, { label: 'Continue now', danger: true }),
  'state.dismiss': ({ node = '' }, _, api) => changeAction(api, dismissLostFiles, { node }, { label: 'Dismiss' }),
  drain: ({ node = '' }, _, api) =>
    changeAction(api, drainNode, { node, isOver: true }, { label: 'Return to service' }),
  act: (_, input, api) => {
    const { data } = nodeAction.safeParse(input);
    if (data === undefined) return undefined;
    const [node] = data.on;
    if (data.action === 'update-packages') return systemUpdateAction(api, [node], 'Update again');
    return powerAction(api, 'reboot', [node], `Restart ${node}`);
  },
  'approvals.request': (_, input, api) => {
    const { data } = preparation.safeParse(input);
    if (data !== undefined) return prepareAction(api, data.input.name);
    return diskActionFor(api, input) ?? interfaceActionFor(api, input);
  },
  forget: ({ node = '' }, _, api) => forgetAction(api, node),
  'autoupdate.schedule-nodes': (_names, _input, api) =>
    changeAction(
      api,
      scheduleNodes,
      { now: true, waits: false },
      { label: 'Update now', after: () => ({ tone: 'active' }) },
    ),
  'access.verify': ({ node = '' }, _, api) => confirmAction(api, node),
  'services.confirm-node': ({ node = '' }, _, api) => confirmAction(api, node),
  'onboarding.confirm': ({ hostKey = '' }, _, api) =>
    changeAction(api, confirmMachine, { hostKey }, { label: 'Confirm' }),
  'workflows.adopt': ({ name = '' }, _, api) => changeAction(api, adoptWorkflow, { name }, { label: 'Take over' }),
  'workflows.remove': ({ name = '' }, _, api) =>
    changeAction(api, removeWorkflow, { name }, { label: 'Remove', danger: true }),
  'ingress.remove': ({ name = '' }, _, api) =>
    changeAction(api, removeName, { name }, { label: 'Remove', danger: true }),
  's3.remove-key': ({ name = '' }, _, api) => changeAction(api, removeKey, { name }, { label: 'Remove', danger: true }),
  'forge.remove': ({ name = '', node = '' }, _, api) =>
    changeAction(api, removeStriker, { name, on: node }, { label: 'Remove', danger: true }),
  'pools.undeploy': ({ pool = '' }, _, api) =>
    changeAction(api, stopWorkers, { pool }, { label: 'Remove the workers', danger: true }),
  'sentinel.release': ({ node = '' }, _, api) =>
    changeAction(api, releaseNode, { node }, { label: 'Release', danger: true }),
  'config.change': ({ restore }, input, api) => {
    if (restore !== undefined) return restoreAction(api, restore);
    const { rollBackTo } = input;
    if (typeof rollBackTo === 'number')
      return changeAction(api, changeSettings, { rollBackTo }, { label: 'Roll back' });
    const { data } = classChange.safeParse(input);
    return data && changeAction(api, changeSettings, data, { label: CLASS_LABELS[data.edits[0].value] });
  },
  'update.start': (_, { source }, api) =>
    source === undefined ? startUpdateAction(api, undefined) : retryUpdateAction(api, source),
  'support.check': ({ node = '' }) => checkAction(node),
  'update.cancel': (_names, _input, api) => cancelUpdateAction(api),
  'update.follow': (_names, _input, api) =>
    changeAction(api, followChannel, { isOff: true }, { label: 'Stop looking' }),
  'alerts.adopt': (_, __, api) => changeAction(api, adoptRules, {}, { label: 'Take over' }),
  'plugins.resume': ({ name = '' }, _, api) =>
    changeAction(api, resumePlugin, { name }, { label: 'Resume', warnings: ['It then runs with your rights.'] }),
  'schedule-dismiss': ({ schedule = '' }) => ({ label: 'Dismiss', input: { schedule } }),
  'revoke-invitation': ({ tokenId = '' }, _, api) =>
    changeAction(api, revokeInvitation, { tokenId }, { label: 'Revoke' }),
  'images.prune': (_names, _input, api) => changeAction(api, pruneImages, {}, { label: 'Remove unused images' }),
  'objects.rebuild': ({ node }, _, api) => {
    if (node === undefined) return undefined;
    const warnings = [`Stored files that the index of ${node} lacks are lost, unless a backup has them.`];
    const look = { label: 'Accept the loss', danger: true, warnings };
    return changeAction(api, rebuildIndex, { node, acceptLoss: true }, look);
  },
  'objects.free': ({ what }, _, api) =>
    what === 'old-versions' || what === 'purged' || what === 'uploads'
      ? changeAction(api, freeSpace, { kinds: [what] }, { label: 'Free the space', danger: true })
      : undefined,
  settle: ({ node = '', copy }, _, api) => {
    if (copy !== undefined) return undefined;
    const warnings = ['Do this only if you restored its card from a copy, and no second machine runs that copy.'];
    return changeAction(api, settleIdentity, { node, copy: null }, { label: 'I restored it', danger: true, warnings });
  },
  'objects.scrub': (): Action<'objects.scrub'> => ({
    method: 'objects.scrub',
    label: 'Check the files',
    input: {},
    isStream: true,
    describe(reports) {
      const report = reports.at(-1);
      const findings = [
        ...(report?.unavailable ?? []).map((name) => `${name} has no intact copy.`),
        ...(report?.damaged ?? []).map(({ node }) => `${node} had damaged copies.`),
        ...(report?.skipped ?? []).map((node) => `${node} could not be checked.`),
      ];
      return findings.length === 0
        ? { message: 'Every copy is intact.' }
        : { message: findings.join(' '), tone: 'warning' };
    },
  }),
};

/** Returns the button that deploys exactly this target. A remedy cannot bring a definition of its own. */
function deployActionFor(api: ApiCaller, name: string, target: Target): Action | undefined {
  if (target.kind === 'place') return placeAction(api, name, target.node);
  if (target.kind === 'start') return deployAction(api, name, target, { label: 'Start', primary: true });
  if (target.kind === 'stop') return deployAction(api, name, target, { label: 'Stop', danger: true });
  if (target.kind === 'restart') return deployAction(api, name, target, { label: 'Restart' });
  if (target.kind === 'update') return target.pins ? undefined : deployAction(api, name, target, { label: 'Update' });
  if (target.kind !== 'rollback') return undefined;
  if (target.withData !== undefined) return goBackAction(api, name, target);
  // After a change was undone, a rollback changes nothing and only clears the problem.
  return deployAction(api, name, target, { label: target.version === undefined ? 'Keep this version' : 'Roll back' });
}

function placeAction(api: ApiCaller, name: string, node: string): Action {
  const warnings = [
    `It uses the data that it left on ${node}. What it has written to folders on other nodes stays there.`,
  ];
  return deployAction(api, name, { kind: 'place', node }, { label: `Move back to ${node}`, warnings });
}

/** Returns one of the two buttons of an app that a failed update has stopped. */
function goBackAction(api: ApiCaller, name: string, target: Extract<Target, { kind: 'rollback' }>): Action {
  const { withData } = target;
  if (withData !== true) {
    const warnings = [`The earlier version of ${name} starts on the present data.`];
    return deployAction(api, name, target, { label: 'Go back with the present data', warnings });
  }
  return deployAction(api, name, target, {
    label: EARLIER_DATA,
    danger: true,
    // The dialog names the snapshot that the agent has chosen.
    show: ({ resolved: { effects } }) => ({
      losses: effects
        .filter(({ kind, subject }) => kind === 'writes-set-aside' && subject !== name)
        .map(({ subject }) => `The data of ${name} returns to ${describeSnapshot(subject)}.`),
    }),
  });
}

function adoptAction(api: ApiCaller, name: string): Action {
  const requestOf = async (): Promise<DeployRequest> => {
    const [service] = await api.call('services.list', { name });
    return { name, adopt: true, target: { kind: service?.spec.replicas === 0 ? 'stop' : 'start' } };
  };
  return changeAction(api, deployService, requestOf, { label: 'Take over', subject: name });
}

/**
 * Returns the buttons of a remedy. Any node may serve the page, so a remedy that must run on a particular node gets no
 * button, unless any surviving node can do it.
 */
export function actionsFor(
  api: ApiCaller,
  { method, input, effect, node, role, assumesOff }: Remedy,
): readonly Action[] {
  const repairsQuorum = role === 'local' && method === null && assumesOff.length > 0;
  if (repairsQuorum) return assumesOff.slice(0, 1).map((lost) => takeOverAction(api, lost));
  const rejoins = method === 'follow-log' && effect === 'repairs' && node !== null;
  if (rejoins) return [rejoinAction(api, String(input['node']), node)];
  // An admin's signature cancels the request of any node.
  if (method === 'approvals.cancel') return [cancelRequestAction(String(input['request']))];
  const button = Object.entries(BUTTONS).find(([name]) => name === method)?.[1];
  const names = Object.entries(input).flatMap(([key, value]) =>
    typeof value === 'string' ? [[key, value] as const] : [],
  );
  const action =
    node === null || THROUGH_ANY_NODE.has(method) ? button?.(Object.fromEntries(names), input, api, effect) : undefined;
  return action === undefined ? [] : [{ method, ...action } as Action];
}
