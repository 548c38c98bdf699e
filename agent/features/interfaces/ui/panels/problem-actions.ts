/** The buttons for the safe commands that problems name as their next step. */
import { deployAction } from '#agent/features/deploy/services/public/panel-parts.ts';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { verifyAction } from './add-node.ts';

/** A command without `robonet`, in which `*` stands for one name. */
type ByCommand = Readonly<Record<string, (names: readonly [string, string], api: ApiCaller) => Action>>;

const ACTIONS: ByCommand = {
  'alerts acknowledge *': ([alert]) => ({ label: 'Acknowledge', method: 'alerts.acknowledge', input: { alert } }),
  'alerts unsilence *': ([id]) => ({ label: 'End the silence', method: 'alerts.unsilence', input: { id } }),
  'volume dismiss *': ([volume]) => ({
    label: 'Dismiss',
    method: 'volumes.dismiss',
    input: { volume },
    confirm: `Stop reporting the lost changes of ${volume}?`,
  }),
  'service dismiss * --on *': ([name, node]) => ({
    label: 'Dismiss',
    method: 'services.dismiss',
    input: { name, node },
    confirm: `Stop reporting the data that ${name} left on ${node}?`,
  }),
  'state dismiss --on *': ([node]) => ({
    label: 'Dismiss',
    method: 'state.dismiss',
    input: { node },
    confirm: `Stop reporting the lost state of ${node}?`,
  }),
  'node drain * --undo': ([node]) => ({
    label: 'Return to service',
    method: 'drain',
    input: { node, isOver: true },
    confirm: `Let ${node} take work again?`,
  }),
  'node verify *': ([node]) => verifyAction(node),
  'service update * --adopt': ([name], api) =>
    deployAction(api, { label: 'Take over', input: { name, adopt: true } }, async () => {
      const [service] = await api.call('services.list', { name });
      const kind = service?.spec.replicas === 0 ? 'stop' : 'start';
      return {
        request: { name, adopt: true, target: { kind } },
        summary: `Accept ${name} as it is, and run it with your rights.`,
      };
    }),
  'workflow adopt *': ([name]) => ({
    label: 'Take over',
    method: 'workflows.adopt',
    input: { name },
    confirm: `Run the workflow ${name} with your rights? Read it first.`,
  }),
  'alerts adopt': () => ({
    label: 'Take over',
    method: 'alerts.adopt',
    input: {},
    confirm: 'Send alerts to the present receivers with your rights? Check the receivers first.',
  }),
  'plugin resume *': ([name]) => ({
    label: 'Resume',
    method: 'plugins.resume',
    input: { name },
    confirm: `Start the plugin ${name} again, with your rights?`,
  }),
  'schedule dismiss *': ([schedule]) => ({ label: 'Dismiss', method: 'schedule-dismiss', input: { schedule } }),
  'invite revoke *': ([tokenId]) => ({
    label: 'Revoke',
    method: 'revoke-invitation',
    input: { tokenId },
    confirm: `Revoke the invitation ${tokenId}?`,
  }),
  'image prune': () => ({
    label: 'Remove unused images',
    method: 'images.prune',
    input: {},
    confirm: 'Remove the images that no app uses?',
  }),
  'store scrub': () => ({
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

/** After a change was undone, a rollback only ends the report. */
const AFTER_UNDO: ByCommand = {
  'app rollback *': ([name]) => ({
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
  }),
};

/** A placeholder such as NODE is no name, so it gets no button. */
export function actionsFor(api: ApiCaller, command: string, next: string): readonly Action[] {
  const actions = next.includes('keep the present version') ? AFTER_UNDO : ACTIONS;
  return Object.entries(actions).flatMap(([pattern, actionOf]) => {
    const match = new RegExp(`^${pattern.replaceAll('*', String.raw`(?![A-Z]+\b)(\w[\w./-]*)`)}$`).exec(command);
    return match === null ? [] : [actionOf([match[1] ?? '', match[2] ?? ''], api)];
  });
}
