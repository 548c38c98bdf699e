/** The page's buttons for interfaces. */
import * as z from 'zod';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { describeChange } from './change.ts';
import { type InterfaceChange, interfaceChange } from './schemas.ts';

const operation = z.object({ name: z.literal('board.change'), input: interfaceChange, nodes: z.tuple([z.string()]) });

/** For a remedy that requests this feature's operation. */
export function interfaceActionFor(api: ApiCaller, request: unknown): Action | undefined {
  const { data } = operation.safeParse(request);
  return data && changeAction(api, data.nodes[0], data.input);
}

export function changeAction(api: ApiCaller, node: string, input: InterfaceChange): Action {
  return {
    label: input.enable.length > 0 ? 'Turn on' : 'Turn off',
    method: 'approvals.request',
    input: { name: 'board.change', input, nodes: [node] },
    preview: async () => ({
      steps: [`This will ${describeChange(await api.call('board.interfaces', { node }), input)}.`],
    }),
    done: 'The setting is saved. The overview says if the node needs a reboot.',
  };
}
