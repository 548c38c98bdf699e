/**
 * Derives a host's SSH connection from its inventory variables. Variables that would change the destination are
 * honoured or refused, never ignored.
 */
import { ENCODING_ADVICE, UNDECODABLE } from '#core/node/text-encoding.ts';
import type { Position } from '#core/node/user-files/problem.ts';
import { parseHostTarget, userProblem } from '#provisioner/ssh/host-name.ts';
import type { DeclaredHost, Inventory, Variables } from './model.ts';

export interface InventoryHost {
  /** The host's name in the inventory, which also labels its invitation. */
  readonly label: string;
  readonly host: string;
  readonly user: string | null;
  readonly port: number | null;
  readonly identityFiles: readonly string[];
  readonly sshOptions?: readonly string[];
  /** The file whose first line is the login password. `sudoPasswordFile` is the same for sudo. */
  readonly passwordFile: string | null;
  readonly sudoPasswordFile: string | null;
}

/**
 * Ansible's variable names for each of roboNet's inventory keys, in the order of precedence of Ansible's SSH
 * connection.
 */
const ANSIBLE_NAMES: Readonly<Record<string, readonly string[]>> = {
  host: ['ansible_ssh_host', 'ansible_host'],
  user: ['ansible_ssh_user', 'ansible_user'],
  port: ['ansible_ssh_port', 'ansible_port'],
  identity: ['ansible_ssh_private_key_file', 'ansible_private_key_file'],
};
export const OWN_KEYS: readonly string[] = [...Object.keys(ANSIBLE_NAMES), 'password_file', 'sudo_password_file'];
const BY_LETTERS = new Map(
  Object.values(ANSIBLE_NAMES)
    .flat()
    .map((name) => [lettersOf(name), name]),
);

const SECRET = /^ansible_(ssh_|become_|sudo_)?pass(word)?$/;
const SSH_ARGUMENTS = /^ansible_ssh_(common_|extra_)?args$/;
const HARMLESS_ARGUMENT =
  /-o\s*["']?(StrictHostKeyChecking|UserKnownHostsFile|Control\w+|ServerAlive\w+|Connect\w+|ForwardAgent|IdentitiesOnly|LogLevel|Compression)[= ]\S+|-[ACq]\b/gi;
const JUMP_ARGUMENT = /(?:-J\s*|-o\s*["']?ProxyJump[= ])["']?(\w[\w.@:,-]*)["']?(?=\s|$)/;
const REFERENCE_DEPTH_MAX = 4;
const VALUE_LENGTH_MAX = 1_024;

/**
 * Whether a key is a short name such as `port`. Playbooks use these names for their own purposes, so they count only
 * directly on a host in a YAML file.
 */
export function isShortKey(key: string): boolean {
  return Object.hasOwn(ANSIBLE_NAMES, key);
}

interface Setting {
  readonly text: string;
  readonly at: Position;
}

/**
 * Returns a host's connection settings, and in `at` the position of its address in the file. Returns null after
 * reporting a problem to `inventory`.
 */
export function connectionOf(
  inventory: Inventory,
  declared: DeclaredHost,
  variables: Variables,
): { readonly host: InventoryHost; readonly at: Position } | null {
  const reported = inventory.problems.length;
  checkVariables(inventory, variables);
  const setting = (key: string): Setting | undefined => settingOf(key, { inventory, declared, variables });
  const { text: address, at } = setting('host') ?? { text: declared.name, at: declared.at };
  const [user, port, identity, password, sudo] = [
    'user',
    'port',
    'identity',
    'password_file',
    'sudo_password_file',
  ].map(setting);
  const parsed = parseHostTarget(address);
  if (parsed.kind === 'problem') inventory.report(at, parsed.why);
  if (declared.name.includes(UNDECODABLE)) inventory.report(declared.at, ENCODING_ADVICE);
  if (user !== undefined && userProblem(user.text) !== null)
    inventory.report(user.at, `"${user.text}" is not a user name`);
  const portNumber = Number(port?.text);
  if (port !== undefined && !(Number.isInteger(portNumber) && portNumber >= 1 && portNumber <= 65_535))
    inventory.report(port.at, `"${port.text}" is not a port between 1 and 65535`);
  if (parsed.kind === 'problem' || inventory.problems.length > reported) return null;
  const [jump] = [...variables].flatMap(([key, { text }]) =>
    SSH_ARGUMENTS.test(key) ? (JUMP_ARGUMENT.exec(text ?? '')?.[1] ?? []) : [],
  );
  const host = {
    ...(jump === undefined ? {} : { sshOptions: [`ProxyJump=${jump}`] }),
    label: declared.name,
    host: parsed.target.host,
    user: user?.text ?? parsed.target.user,
    port: port === undefined ? parsed.target.port : portNumber,
    identityFiles: identity === undefined ? [] : [identity.text],
    passwordFile: password?.text ?? null,
    sudoPasswordFile: sudo?.text ?? null,
  };
  return { host, at };
}

function settingOf(
  key: string,
  {
    inventory,
    declared,
    variables,
  }: { readonly inventory: Inventory; readonly declared: DeclaredHost; readonly variables: Variables },
): Setting | undefined {
  const name = ANSIBLE_NAMES[key]?.find((each) => variables.has(each)) ?? key;
  const variable = (isShortKey(name) ? declared.variables : variables).get(name);
  if (variable === undefined || variable.text === '') return undefined;
  const { at } = variable;
  const text = substitute(variable.text, declared.name, variables);
  if (
    isShortKey(name) &&
    [...declared.variables.keys()].some((each) => !each.startsWith('ansible_') && !OWN_KEYS.includes(each))
  )
    inventory.report(
      variable.keyAt,
      `"${name}" could be meant for SSH or for a playbook; set ${ANSIBLE_NAMES[key]?.at(-1) ?? ''} for this host`,
    );
  else if (text === null)
    inventory.report(
      at,
      `"${name}" needs plain text or {{ another_variable }}; filters, lookups and vaults are not evaluated`,
    );
  else if (text.includes(UNDECODABLE)) inventory.report(at, ENCODING_ADVICE);
  else return { text, at };
  return undefined;
}

function substitute(template: string | null, host: string, variables: Variables): string | null {
  let text = template;
  for (let depth = 0; text !== null && text.length <= VALUE_LENGTH_MAX && depth <= REFERENCE_DEPTH_MAX; depth += 1) {
    if (!/\{[{%]/.test(text)) return text;
    text = text.replace(/\{\{\s*(\w+)\s*\}\}/g, (match: string, name: string) =>
      name === 'inventory_hostname' ? host : (variables.get(name)?.text ?? match),
    );
  }
  return null;
}

function checkVariables(inventory: Inventory, variables: Variables): void {
  for (const [key, { text, keyAt }] of variables) {
    const meant = BY_LETTERS.get(lettersOf(key)) ?? key;
    if (meant !== key) inventory.report(keyAt, `"${key}" is not known here (did you mean "${meant}"?)`);
    // A password in a vault is no leak. The user is prompted for it when it is needed.
    if (SECRET.test(key) && text !== null && text !== '' && !text.includes('{{'))
      inventory.report(
        keyAt,
        `"${key}" puts a secret into the file; use ${/become|sudo/.test(key) ? 'sudo_password_file, or --ask-sudo-password' : 'password_file, or --ask-password'}`,
      );
    if (SSH_ARGUMENTS.test(key) && text?.replace(JUMP_ARGUMENT, '').replace(HARMLESS_ARGUMENT, '').trim() !== '')
      inventory.report(keyAt, `"${key}" may change which machine is reached; move these options to ~/.ssh/config`);
  }
}

/**
 * Returns a name's letters and digits sorted, so that names that differ only in case, separators or swapped letters
 * compare equal.
 */
function lettersOf(name: string): string {
  return (name.toLowerCase().match(/[a-z0-9]/g) ?? []).toSorted().join('');
}
