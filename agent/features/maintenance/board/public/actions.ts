/** The page's buttons for interfaces. */
import { changeAction } from '#agent/features/cluster/changes/public/action.ts';
import { changeInterfaces } from './changes.ts';
import * as z from 'zod';
import type { ApiCaller } from '#agent/platform/contract/contract.ts';
import type { Action } from '#agent/platform/contract/panel.ts';
import { type InterfaceChange, interfaceChange } from './schemas.ts';

const operation = z.object({ name: z.literal('board.change'), input: interfaceChange, nodes: z.tuple([z.string()]) });

/** Returns the button for a remedy that requests `board.change`. Undefined for any other request. */
export function interfaceActionFor(api: ApiCaller, request: unknown): Action | undefined {
  const { data } = operation.safeParse(request);
  return data && interfaceAction(api, data.nodes[0], data.input);
}

export function interfaceAction(api: ApiCaller, node: string, { enable, disable }: InterfaceChange): Action {
  const change = { enable: [...enable], disable: [...disable] };
  return changeAction(
    api,
    changeInterfaces,
    { node, change },
    { label: change.enable.length > 0 ? 'Turn on' : 'Turn off' },
  );
}
