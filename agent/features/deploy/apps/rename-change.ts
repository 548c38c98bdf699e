/** The change behind `robonet app rename`. */
import * as z from 'zod';
import { deployService, planDeployment } from '#agent/features/deploy/services/public/deploy-change.ts';
import type { DeployRequest } from '#agent/features/deploy/services/public/deployment.ts';
import { serviceName } from '#agent/features/deploy/services/public/spec.ts';
import { defineChange } from '#agent/platform/changes/change.ts';
import { ignoreFault } from '#core/errors/fault.ts';

const input = z.strictObject({ name: serviceName, to: serviceName });

const requestOf = ({ name, to }: z.infer<typeof input>): DeployRequest => ({
  name: to,
  target: { kind: 'rename', from: name },
});

export const renameApp = defineChange({
  name: 'apps.rename',
  summary: 'Give an app another name. It keeps its data, history and settings.',
  method: 'services.deploy',
  input,
  async plan({ name, to }, { api }) {
    const plan = await planDeployment(api, requestOf({ name, to }));
    const { replicas, volumes = {}, publish } = plan.spec;
    const present = (await api.call('services.list', {})).find((each) => each.name === name);
    const warnings: string[] = [];
    if (publish !== undefined && publish.name === undefined)
      warnings.push(`Its address changes from ${name}.local to ${to}.local, so its clients must use the new one.`);
    if (present !== undefined) warnings.push('Its containers are replaced, and lose the files that are in no volume.');
    if (present?.updatedBy !== undefined) warnings.push('Its unattended updates end; turn them on again afterwards.');
    const kept = Object.keys(volumes).length === 0 ? '' : `, with its volumes ${Object.keys(volumes).join(', ')}`;
    const renaming = `rename ${name} to ${to}${kept}`;
    return { steps: replicas === 0 ? [renaming] : [`stop ${name}`, renaming, `start ${to}`], warnings, resolved: plan };
  },
  async run(plan, context) {
    const { api, input: names } = context;
    const { name, to } = names;
    const isRunning = plan.spec.replicas > 0;
    const outcome = await deployService
      .run(plan, { ...context, input: requestOf(names) })
      .catch(async (error: unknown) => {
        // An app that has kept its name goes on running. The call fails if it has the new one.
        if (isRunning && !context.signal.aborted)
          await api.call('services.deploy', { name, target: { kind: 'start' } }).catch(ignoreFault);
        throw error;
      });
    const advice = `Name its folder ${to}, or write \`name: ${to}\` in its Compose file.`;
    return { ...outcome, message: `Renamed ${name} to ${to}. ${outcome.message} ${advice}` };
  },
});
