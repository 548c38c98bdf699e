/** The changes to the list of strikers. */
import * as z from 'zod';
import { defineChange, methodChange, type Plan } from '#agent/platform/changes/change.ts';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { printable } from '#core/terminal/table.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { errors } from './errors.ts';

type Striker = OutputOf<Api['forge.list']>['strikers'][number];

export const addStriker = methodChange({
  method: 'forge.add',
  summary: 'Register a running model server on a node.',
  steps: ({ name, node, models }) => [
    `add ${name} on ${node} with ${models.map(({ id }) => id).join(', ') || 'a model that is loading'}`,
  ],
  outcome: ({ name, node }) => ({ message: `Added ${name} on ${node}.` }),
});

export const removeStriker = defineChange({
  name: 'forge.remove',
  summary: 'Remove a striker, and stop its server if `forge serve` started it.',
  method: 'forge.remove',
  input: z.strictObject({ name: z.string(), on: z.string().optional().describe('the name of its node') }),
  async plan({ name, on }, { api }): Promise<Plan<Striker>> {
    const { strikers } = await api.call('forge.list', {});
    const [striker, ...others] = strikers.filter((each) => each.name === name && (on ?? each.node) === each.node);
    if (striker === undefined)
      throw new Fault(errors.unknownModel, printable(`there is no striker '${name}' on ${on ?? 'a reachable node'}`));
    if (others.length > 0)
      throw new Fault(ERROR_CODE.invalidCommandLine, `several nodes have a striker '${name}'`, {
        next: inTerminal(`Choose one, as in --on ${striker.node}.`),
      });
    await api.call('forge.remove', { node: striker.aid, name, dryRun: true });
    return { steps: [`remove ${withService(striker)}`], resolved: striker };
  },
  async run(striker, { api, input }) {
    await api.call('forge.remove', { node: striker.aid, name: input.name });
    return { message: `Removed ${withService(striker)}.`, result: striker };
  },
});

export const changes = [addStriker, removeStriker];

function withService({ name, node, service }: Striker): string {
  return `${name} on ${node}${service === null ? '' : ` and its service ${service}`}`;
}
