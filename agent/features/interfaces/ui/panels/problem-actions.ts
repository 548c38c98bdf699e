/** The buttons for remedies. Any member can report a remedy, so this file decides which methods get one, and words the question. */
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import type { Api, ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import type { Remedy } from '#agent/platform/health/remedy.ts';
import { verifyAction } from './add-node.ts';

/** `names` are the text fields of the remedy's input. */
type Button = (names: Readonly<Record<string, string>>, input: Remedy['input'], api: ApiCaller) => Action;

const BUTTONS: Readonly<Partial<Record<keyof Api, Button>>> = {
  'alerts.acknowledge': ({ alert = '' }) => ({ label: 'Acknowledge', method: 'alerts.acknowledge', input: { alert } }),
  'alerts.unsilence': ({ id = '' }) => ({ label: 'End the silence', method: 'alerts.unsilence', input: { id } }),
  'status.accept': ({ code = '' }) => ({
    label: 'Accept',
    method: 'status.accept',
    input: { code },
    confirm: `Accept the risk "${code.toLowerCase().replaceAll('_', ' ')}", and stop reporting it?`,
  }),
  'volumes.dismiss': ({ volume = '' }, input) => {
    const more = Array.isArray(input['more']) ? input['more'].map(String) : [];
    const confirm = `Stop reporting the lost changes of ${[volume, ...more].join(', ')}?`;
    return { label: 'Dismiss', method: 'volumes.dismiss', input: { volume, more }, confirm };
  },
  'volumes.move': ({ volume = '', to = '' }, { acceptLoss }) => ({
    label: `Use the copy on ${to}`,
    method: 'volumes.move',
    input: { volume, to, acceptLoss: acceptLoss === true },
    confirm: `Run ${volume} on ${to}${acceptLoss === true ? ', without any changes that its copy lacks' : ''}?`,
    danger: acceptLoss === true,
  }),
  'volumes.take-over-from': ({ node = '' }) => ({
    label: `Go on without ${node}`,
    method: 'volumes.take-over-from',
    input: { node },
    confirm: `Disconnect the power of ${node} first. Run its apps from their copies, without any changes that these lack?`,
    danger: true,
  }),
  'volumes.recover': ({ on = '' }) => ({
    label: 'Recover',
    method: 'volumes.recover',
    input: { on },
    confirm: `Copy the volumes that the mesh lacks from the old folder on ${on}?`,
  }),
  'backups.run': ({ path = '', node }) => ({
    label: 'Back up now',
    method: 'backups.run',
    input: { path, node },
    confirm: `Run the backup to ${path}?`,
    done: 'The backup has started.',
  }),
  'backups.forget': ({ path = '', node }) => ({
    label: 'End this backup',
    method: 'backups.forget',
    input: { path, node },
    confirm: `End the backups to ${path}? Its files stay.`,
    danger: true,
  }),
  'backups.restore-app': ({ name = '' }) => ({
    label: 'Restore the backup',
    method: 'backups.restore-app',
    input: { name },
    confirm: `Return the data of ${name} to its newest backup?`,
    danger: true,
  }),
  'services.restart': ({ name = '' }) => ({
    label: 'Restart',
    method: 'services.restart',
    input: { name },
    confirm: `Restart ${name}?`,
  }),
  'services.rollback': ({ name = '' }) => ({
    label: 'Roll back',
    method: 'services.rollback',
    input: { name },
    confirm: `Return ${name} to its previous version?`,
  }),
  'services.spread': () => ({
    label: 'Spread the apps',
    method: 'services.spread',
    input: {},
    confirm: 'Move apps to the less loaded nodes? Each one that moves restarts.',
    async run({ api }) {
      await Array.fromAsync(api.stream('services.spread', {}));
      return { message: 'The apps that could move have moved.' };
    },
  }),
  'services.deploy': ({ name = '' }, { adopt }, api) => (adopt === true ? adoptAction(api, name) : keepAction(name)),
  'services.dismiss': ({ name = '', node = '' }) => ({
    label: 'Dismiss',
    method: 'services.dismiss',
    input: { name, node },
    confirm: `Stop reporting the data that ${name} left on ${node}?`,
  }),
  'state.dismiss': ({ node = '' }) => ({
    label: 'Dismiss',
    method: 'state.dismiss',
    input: { node },
    confirm: `Stop reporting the lost state of ${node}?`,
  }),
  drain: ({ node = '' }) => ({
    label: 'Return to service',
    method: 'drain',
    input: { node, isOver: true },
    confirm: `Let ${node} take work again?`,
  }),
  'access.verify': ({ node = '' }) => verifyAction(node),
  'workflows.adopt': ({ name = '' }) => ({
    label: 'Take over',
    method: 'workflows.adopt',
    input: { name },
    confirm: `Run the workflow ${name} with your rights? Read it first.`,
  }),
  'workflows.remove': ({ name = '' }) => removal('workflows.remove', name, 'workflow'),
  'ingress.remove': ({ name = '' }) => removal('ingress.remove', name, 'name'),
  's3.remove-key': ({ name = '' }) => removal('s3.remove-key', name, 'S3 key'),
  'forge.remove': ({ name = '', node = '' }) => ({
    label: 'Remove',
    method: 'forge.remove',
    input: { name, node },
    confirm: `Remove the model server ${name} on ${node}?`,
    danger: true,
  }),
  'pools.undeploy': ({ pool = '' }) => ({
    label: 'Remove the workers',
    method: 'pools.undeploy',
    input: { pool },
    confirm: `Remove the workers of pool ${pool}? Its jobs stay.`,
    danger: true,
  }),
  'sentinel.release': ({ node = '' }) => ({
    label: 'Release',
    method: 'sentinel.release',
    input: { node },
    confirm: `End Sentinel's warnings and restrictions for ${node}, on all nodes? Find their cause first.`,
    danger: true,
  }),
  'config.change': (_, { rollBackTo }) => ({
    label: 'Roll back',
    method: 'config.change',
    input: { rollBackTo: Number(rollBackTo) },
    confirm: `Return all settings to version ${Number(rollBackTo)}?`,
  }),
  'alerts.adopt': () => ({
    label: 'Take over',
    method: 'alerts.adopt',
    input: {},
    confirm: 'Send alerts to the present receivers with your rights? Check the receivers first.',
  }),
  'plugins.resume': ({ name = '' }) => ({
    label: 'Resume',
    method: 'plugins.resume',
    input: { name },
    confirm: `Start the plugin ${name} again, with your rights?`,
  }),
  'schedule-dismiss': ({ schedule = '' }) => ({ label: 'Dismiss', method: 'schedule-dismiss', input: { schedule } }),
  'revoke-invitation': ({ tokenId = '' }) => ({
    label: 'Revoke',
    method: 'revoke-invitation',
    input: { tokenId },
    confirm: `Revoke the invitation ${tokenId}?`,
  }),
  'images.prune': () => ({
    label: 'Remove unused images',
    method: 'images.prune',
    input: {},
    confirm: 'Remove the images that no app uses?',
  }),
  'objects.scrub': () => ({
    label: 'Check the files',
    method: 'objects.scrub',
    input: {},
    async run({ api }) {
      const report = (await Array.fromAsync(api.stream('objects.scrub', {}))).at(-1);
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

function removal(method: 'workflows.remove' | 'ingress.remove' | 's3.remove-key', name: string, kind: string): Action {
  return { label: 'Remove', method, input: { name }, confirm: `Remove the ${kind} ${name}?`, danger: true };
}

function adoptAction(api: ApiCaller, name: string): Action {
  return deployAction(api, { label: 'Take over', input: { name, adopt: true } }, async () => {
    const [service] = await api.call('services.list', { name });
    const kind = service?.spec.replicas === 0 ? 'stop' : 'start';
    return {
      request: { name, adopt: true, target: { kind } },
      summary: `Accept ${name} as it is, and run it with your rights.`,
    };
  });
}

/** After a change was undone, a rollback only ends the report. */
function keepAction(name: string): Action {
  return {
    label: 'Keep this version',
    method: 'services.deploy',
    input: { name },
    async run({ api }) {
      const request = { name, target: { kind: 'rollback' } } as const;
      const { change, revision } = await api.call('services.plan', request);
      if (change !== 'unchanged')
        return { message: `${name} has changed meanwhile. Nothing was done.`, tone: 'warning' };
      await api.call('services.deploy', { ...request, ifRevision: revision });
      return { message: `${name} keeps its present version.` };
    },
  };
}

/** The page may be served by any node, so a remedy for one node gets no button. */
export function actionsFor(api: ApiCaller, { method, input, node }: Remedy): readonly Action[] {
  const button = Object.entries(BUTTONS).find(([name]) => name === method)?.[1];
  const names = Object.entries(input).flatMap(([key, value]) =>
    typeof value === 'string' ? [[key, value] as const] : [],
  );
  return button === undefined || node !== null ? [] : [button(Object.fromEntries(names), input, api)];
}
