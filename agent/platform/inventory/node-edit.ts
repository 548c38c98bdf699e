/** How a plan describes what it does to a node. */
import * as z from 'zod';
import { NODE_CHANGES } from '../health/consequence.ts';

export const nodeEdit = z.strictObject({
  node: z.string().min(1).max(200).describe('a name, fingerprint or identity'),
  change: z
    .enum(NODE_CHANGES)
    .optional()
    .describe('`stop` is for a while, as in a reboot; `readdress` gives it a new IP address'),
  isReboot: z.boolean().optional().describe('with `stop`: the node starts again at once, and some apps wait for it'),
  settings: z
    .record(z.string(), z.unknown())
    .optional()
    .describe('its new settings, such as `name`, `class` or `labels.room`; null for the default'),
  voter: z.boolean().optional().describe('whether a user gives or takes its vote'),
  remote: z.boolean().optional().describe('whether it becomes a remote device or an ordinary member'),
});
export type NodeEdit = Readonly<z.output<typeof nodeEdit>>;
