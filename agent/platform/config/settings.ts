/**
 * Every setting of the agent with its default: the one description from which the file is checked and the documentation
 * is made. Reading files and command lines is elsewhere. docs/reference/node.md lists them.
 */
import * as z from 'zod';
import { parseHostPort } from '#core/terminal/address.ts';
import { MESH_PORT } from '#mesh/driver/mesh-node-options.ts';
import { NODE_CLASSES } from '#mesh/node/state/views.ts';
import { QUEUE_LIMITS } from '#mesh/queue/limits.ts';
import { ADMISSION_LIMITS } from '#mesh/admission/limits.ts';
import { isNodeName } from '#provisioner/discover/mdns/txt.ts';

const interfaceName = z
  .string()
  .regex(/^[^\s/]{1,15}$/)
  .describe('the name of a network interface, for example eth0');
const label = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._/-]{0,62}$/)
  .describe('letters, digits and . _ / -, at most 63');

/** The most shared folders on a node. Their names are announced to all nodes. */
const FOLDERS_MAX = 16;
const shortName = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,39}$/)
  .describe('lowercase letters, digits and -, at most 40');
const folderPath = z
  .string()
  .overwrite((path) => path.replace(/\/+/g, '/').replace(/(?<=.)\/$/, ''))
  .regex(/^(?:\/(?!\.{1,2}(?:\/|$))[^/\\\p{Cc}]+)+$/u)
  .max(200)
  .describe('an absolute path without . and .., for example /srv/camera');

/** The most skills (named commands) on a node. Their names are announced to all nodes, but their commands are not. */
const SKILLS_MAX = 16;
const skillCommand = z
  .array(z.string().regex(/^\P{Cc}{1,1000}$/u))
  .min(1)
  .max(64);

/** The most public addresses of a mesh. An invitation has room for this many beside one local address. */
const PUBLIC_ADDRESSES_MAX = ADMISSION_LIMITS.tokenPeersMax - 1;
const PUBLIC_ADDRESS_LENGTH_MAX = ADMISSION_LIMITS.tokenTextCharactersMax - ':65535'.length;

/** The schema of /etc/robonet/config.yaml. An unknown key is an error. */
export const settingsSchema = z.strictObject({
  name: z
    .string()
    .refine(isNodeName)
    .optional()
    .describe("the node's name: letters, digits, - and _, at most 63; default: the host name"),
  class: z
    .enum(['auto', ...NODE_CLASSES])
    .default('auto')
    .describe(
      'what the node is: server (always on), edge (a robot, kiosk or sensor box), laptop, or auto to detect it',
    ),
  port: z
    .int()
    .min(1)
    .max(65_535)
    .default(MESH_PORT)
    .describe('TCP port other nodes connect to: a number from 1 to 65535'),
  interfaces: z
    .array(interfaceName)
    .max(16)
    .default([])
    .describe('the network interfaces to use: a list such as [eth0, wlan0]; default: all LAN interfaces'),
  discovery: z
    .boolean()
    .default(true)
    .describe('true: discover nodes by multicast DNS; false: use only `peers` and known addresses'),
  peers: z
    .array(z.string().refine((text) => parseHostPort(text).kind === 'value'))
    .max(64)
    .default([])
    .describe('extra addresses to try: a list of HOST or HOST:PORT'),
  public_addresses: z
    .array(
      z.string().refine((text) => text.length <= PUBLIC_ADDRESS_LENGTH_MAX && parseHostPort(text).kind === 'value'),
    )
    .max(PUBLIC_ADDRESSES_MAX)
    .default([])
    .describe(
      `where remote devices reach a member, for the whole mesh: at most ${PUBLIC_ADDRESSES_MAX} of HOST or HOST:PORT, each up to ${PUBLIC_ADDRESS_LENGTH_MAX} characters`,
    ),
  labels: z.record(label, label).default({}).describe('labels for selecting this node: KEY: VALUE pairs'),
  folders: z
    .record(shortName, folderPath)
    .refine((folders) => Object.keys(folders).length <= FOLDERS_MAX)
    .default({})
    .describe('folders that members may copy files from and into: at most 16 NAME: /ABSOLUTE/PATH pairs'),
  skills: z
    .record(shortName, skillCommand)
    .refine((skills) => Object.keys(skills).length <= SKILLS_MAX)
    .default({})
    .describe(
      'named commands that members may run here: at most 16 NAME: [PROGRAM, ARGUMENT, …] pairs; a name has lowercase letters, digits and -',
    ),
  tasks: z
    .boolean()
    .default(true)
    .describe("true: run other members' tasks in a sandbox; false: run only tasks submitted on this node"),
  tasks_per_user: z
    .int()
    .min(1)
    .max(100_000)
    .default(QUEUE_LIMITS.runningPerOwnerMax)
    .describe('how many tasks submitted on this node one user may run at once across the mesh; further tasks queue'),
  hardware_binding: z
    .enum(['auto', 'none', 'soft', 'otp', 'tpm'])
    .default('auto')
    .describe('what a new identity is bound to: auto, none, soft, otp or tpm'),
  log_level: z
    .enum(['error', 'warning', 'notice', 'info', 'debug'])
    .default('info')
    .describe('log level: error, warning, notice, info or debug'),
  facts: z
    .string()
    .startsWith('/')
    .optional()
    .describe('for tests: a folder to read instead of /sys and /proc; an absolute path'),
  clock_rate: z
    .number()
    .min(1)
    .max(100_000)
    .default(1)
    .describe(
      "for tests: clock speed-up for trust ageing and timeouts; a number from 1; refused unless the mesh's trust profile is lab",
    ),
});

/** All settings with defaults applied. */
export type Settings = z.infer<typeof settingsSchema>;
