import * as z from 'zod';
import type { Immutable } from '#agent/platform/contract/contract.ts';
import { INTERFACES } from './names.ts';

const name = z.enum(INTERFACES);
const names = z.array(name).max(INTERFACES.length).default([]);

export const boardInterface = z.object({
  name,
  state: z.enum(['on', 'off', 'on-after-reboot', 'off-after-reboot', 'not-working', 'unsupported']),
});
export const nodeInterfaces = z.object({ node: z.string(), interfaces: z.array(boardInterface) });
export const interfaceChange = z.strictObject({ enable: names, disable: names });

export type BoardInterface = Immutable<z.output<typeof boardInterface>>;
export type NodeInterfaces = Immutable<z.output<typeof nodeInterfaces>>;
export type InterfaceChange = Immutable<z.output<typeof interfaceChange>>;
