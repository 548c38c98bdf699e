/**
 * Every setting of the agent with its default: the one description from which the file is checked and the documentation
 * is made. Reading files and command lines is elsewhere. docs/OPERATING.md explains each at length.
 */
import * as z from 'zod';
import { parseHostPort } from '#core/terminal/address.ts';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';
import { QUEUE_LIMITS } from '#mesh/queue/limits.ts';
import { isNodeName } from '#provisioner/discover/mdns/txt.ts';

const interfaceName = z
  .string()
  .regex(/^[^\s/]{1,15}$/)
  .describe('the name of a network interface, for example eth0');
const label = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._/-]{0,62}$/)
  .describe('letters, digits and . _ / -, at most 63');

/** All members hear their names. */
const FOLDERS_MAX = 16;
const shortName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,39}$/)
  .describe('small letters, digits and -, at most 40');
const folderPath = z
  .string()
  .overwrite((path) => path.replace(/\/+/g, '/').replace(/(?<=.)\/$/, ''))
  .regex(/^(?:\/(?!\.{1,2}(?:\/|$))[^/\\\p{Cc}]+)+$/u)
  .max(200)
  .describe('an absolute path without . and .., for example /srv/camera');

/** All members hear their names, and nobody what they run. */
const SKILLS_MAX = 16;
const skillCommand = z
  .array(z.string().regex(/^\P{Cc}{1,1000}$/u))
  .min(1)
  .max(64);

/** The shape of /etc/robonet/config.yaml. Unknown keys are errors, not silence. */
export const settingsSchema = z.strictObject({
  name: z.string().refine(isNodeName).optional().describe("the node's name: letters, digits, - and _, at most 63; default: the host name"),
  port: z.int().min(1).max(65_535).default(MESH_PORT).describe('TCP port other nodes connect to: a number from 1 to 65535'),
  interfaces: z
    .array(interfaceName)
    .max(16)
    .default([])
    .describe('only these network interfaces take part; a list such as [eth0, wlan0]; default: all that face a LAN'),
  discovery: z.boolean().default(true).describe('true: find and be found by multicast DNS; false: only `peers`, cached and learnt addresses'),
  peers: z
    .array(z.string().refine((text) => parseHostPort(text).kind === 'value'))
    .max(64)
    .default([])
    .describe('addresses to try besides those found: a list of HOST or HOST:PORT'),
  labels: z.record(label, label).default({}).describe('words about this node for people and rules: KEY: VALUE pairs'),
  folders: z
    .record(shortName, folderPath)
    .refine((folders) => Object.keys(folders).length <= FOLDERS_MAX)
    .default({})
    .describe('folders whose files members may copy from here, and into which they may be copied: at most 16 NAME: /WHOLE/PATH pairs'),
  skills: z
    .record(shortName, skillCommand)
    .refine((skills) => Object.keys(skills).length <= SKILLS_MAX)
    .default({})
    .describe('what members may have run here by a name of small letters, digits and -: at most 16 NAME: [PROGRAM, WORD, …] pairs'),
  tasks: z.boolean().default(true).describe('true: run commands of other members, without rights and within limits; false: only those asked for at this node'),
  tasks_per_user: z
    .int()
    .min(1)
    .max(100_000)
    .default(QUEUE_LIMITS.runningPerOwnerMax)
    .describe('how many tasks of one person run at one time, wherever, that were asked for at this node; further ones wait'),
  hardware_binding: z.enum(['auto', 'none', 'soft', 'otp', 'tpm']).default('auto').describe('what a new identity is bound to: auto, none, soft, otp or tpm'),
  log_level: z.enum(['error', 'warning', 'notice', 'info', 'debug']).default('info').describe('how much is logged: error, warning, notice, info or debug'),
  facts: z.string().startsWith('/').optional().describe('tests: a folder that stands in front of /sys and /proc; an absolute path'),
  clock_rate: z
    .number()
    .min(1)
    .max(100_000)
    .default(1)
    .describe(
      "tests: how much faster this node's clock runs, so that trust ages and time-outs shrink alike; a number from 1; refused unless the mesh's trust profile is lab",
    ),
});

/** All settings with defaults applied. */
export type Settings = z.infer<typeof settingsSchema>;
