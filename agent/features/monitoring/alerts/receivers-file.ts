/** Reads the receivers in the rules file. */
import * as z from 'zod';
import type { KeyPath } from '#core/node/user-files/value-reader.ts';
import { type Parsed, problem } from '#core/terminal/parsed.ts';
import { type Receiver, severity } from './records.ts';

/**
 * Returns a parsed value or, if parsing failed, records the problem at this path of the rules file and returns
 * undefined.
 */
export type Check = <Value>(path: KeyPath, result: Parsed<Value>) => Value | undefined;

export const level = severity.describe('notice, warning or critical');
export const names = z.union([z.string(), z.array(z.string())]);
export const url = z.url({ protocol: /^https?$/ }).describe('an address that starts with http:// or https://');

const KINDS = ['webhook', 'ntfy', 'command', 'discord', 'slack', 'gotify', 'telegram', 'email'] as const;
const TELEGRAM_SERVER = 'https://api.telegram.org';
const ADDRESS = /^[^\s@<>,;"]+@[^\s@<>,;"]+$/;

export const receiverEntry = z.strictObject({
  webhook: url.optional(),
  ntfy: url.optional(),
  discord: url.optional(),
  slack: url.optional(),
  gotify: url.optional(),
  telegram: z.string().describe('a chat id, or "@channel" in quotes').optional(),
  email: names
    .describe('an e-mail address or a list of them')
    .meta({ aliases: ['e-mail', 'mail'] })
    .optional(),
  command: names.describe('a shell command, or a list of words').optional(),
  server: z
    .string()
    .describe('an address such as smtp://me@mail.example.org:587')
    .meta({ aliases: ['smtp'] })
    .optional(),
  from: z.string().describe('an e-mail address').optional(),
  on: z.string().describe('a node name').optional(),
  secret: z.string().describe('the name of a secret').optional(),
  severity: level.default('notice'),
});

type Entry = z.output<typeof receiverEntry>;

export function readReceiver(
  entry: Entry,
  identityOf: (name: string) => Parsed<string>,
  check: Check,
): Receiver | undefined {
  const { command = [], on, secret, server, severity: lowest } = entry;
  const [kind, ...others] = KINDS.filter((each) => entry[each] !== undefined);
  if (kind === undefined || others.length > 0)
    return check([], problem(`a receiver needs exactly one of ${KINDS.join(', ')}`));
  if (kind !== 'command' && on !== undefined) return check(['on'], problem('only a command takes on:'));
  if (kind !== 'email' && entry.from !== undefined)
    return check(['from'], problem('only an email receiver takes from:'));
  if (kind !== 'email' && kind !== 'telegram' && server !== undefined)
    return check(['server'], problem('only email and telegram take server:'));
  if (kind === 'email') return readEmail(entry, check);
  if (kind === 'telegram') return readTelegram(entry, check);
  if (kind === 'command') {
    if (secret !== undefined) return check(['secret'], problem('a command takes no secret'));
    if (command.length === 0) return check(['command'], problem('the command is empty'));
    const words = typeof command === 'string' ? ['sh', '-c', command] : command;
    return { kind, command: words, on: on === undefined ? undefined : check(['on'], identityOf(on)), severity: lowest };
  }
  const address = entry[kind] ?? '';
  const { pathname, searchParams } = new URL(address);
  if (kind === 'ntfy' && pathname === '/')
    return check([kind], problem('the address needs a topic, as in https://ntfy.sh/my-topic'));
  if (kind === 'gotify' && secret === undefined && !searchParams.has('token'))
    return check([kind], problem('gotify needs an application token: store it as a secret and name it with secret:'));
  return { kind, url: address, secret, severity: lowest };
}

function readTelegram(
  { telegram: chat = '', server = TELEGRAM_SERVER, secret, severity: lowest }: Entry,
  check: Check,
): Receiver | undefined {
  if (!/^(?:-?\d+|@\w+)$/.test(chat))
    return check(['telegram'], problem('telegram takes a chat id such as -1001234567890, or "@channel"'));
  if (secret === undefined)
    return check(
      ['telegram'],
      problem("telegram needs the bot's token: store it as a secret and name it with secret:"),
    );
  if (!url.safeParse(server).success)
    return check(['server'], problem('the server must start with http:// or https://'));
  return { kind: 'telegram', url: server, chat, secret, severity: lowest };
}

function readEmail(
  { email = [], server: typed, from, secret, severity: lowest }: Entry,
  check: Check,
): Receiver | undefined {
  const to = [email].flat().flatMap((text) => text.split(/[\s,;]+/).filter((word) => word !== ''));
  const invalid = to.length === 0 ? '' : to.find((address) => !ADDRESS.test(address));
  if (invalid !== undefined) return check(['email'], problem(`'${invalid}' is not an e-mail address`));
  if (typed === undefined)
    return check(['email'], problem('email needs a server, such as server: smtp://me@mail.example.org:587'));
  const server = URL.parse(typed.includes('://') ? typed : `smtp://${typed}`);
  if (
    server === null ||
    !/^smtps?:$/.test(server.protocol) ||
    server.hostname === '' ||
    /%(?![\da-f]{2})/i.test(server.href)
  )
    return check(['server'], problem('write the server as smtp://USER@HOST:587 or smtps://USER@HOST:465'));
  if (server.password !== '')
    return check(
      ['server'],
      problem('every member can read this file: store the password as a secret and name it with secret:'),
    );
  const user = decodeURIComponent(server.username);
  if ((user === '') !== (secret === undefined))
    return check(
      ['server'],
      problem('a login needs both a user, as in smtp://USER@HOST, and secret: for the password'),
    );
  if (server.port === '465') server.protocol = 'smtps:';
  const sender = from ?? (ADDRESS.test(user) ? user : (to[0] ?? ''));
  if (!ADDRESS.test(sender)) return check(['from'], problem(`'${sender}' is not an e-mail address`));
  return { kind: 'email', url: server.href, from: sender, to, secret, severity: lowest };
}
