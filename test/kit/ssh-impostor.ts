/**
 * A mock SSH server that poses as a new Pi. It accepts every key, answers commands as a script says, and tries each
 * login that it receives on a real card.
 */
import { once } from 'node:events';
import ssh2 from 'ssh2';
import { beginMark } from '#provisioner/ssh/remote-line.ts';

export interface ImpostorOptions {
  readonly host: string;
  readonly port: number;
  /** The real card, to which each login is relayed. */
  readonly card: { readonly host: string; readonly port: number };
  /** What it says about `sudo`. */
  readonly sudo: 'asks' | 'root';
  /** What it shows as its authorized keys, given the public key that logged in. */
  readonly authorizedKeys?: (key: string) => string;
  /** Gets everything that the impostor learns: logins, commands and their input. */
  readonly learn: (text: string) => void;
}

export function generateKey(): ssh2.utils.KeyPairReturn {
  for (;;) {
    const key = ssh2.utils.generateKeyPairSync('ed25519');
    // ssh2 cannot read a key of its own that begins with a zero byte.
    if (!(ssh2.utils.parseKey(key.private) instanceof Error)) return key;
  }
}

export async function startImpostor(options: ImpostorOptions) {
  const { learn, authorizedKeys = (key) => `${key} robonet-card-${'0'.repeat(32)}` } = options;
  const server = new ssh2.Server({ hostKeys: [generateKey().private] }, (client) => {
    let shownKey = '';
    client.on('error', () => undefined);
    client.on('authentication', (login) => {
      if (login.method === 'password') learn(`password ${login.password}`);
      if (login.method !== 'publickey') return login.reject(['publickey', 'password']);
      shownKey = `${login.key.algo} ${login.key.data.toString('base64')}`;
      if (login.signature === undefined) return login.accept();
      learn(`login ${login.username} ${shownKey} ${login.blob?.toString('latin1')}`);
      void relayLogin(options.card, login.username, shownKey, login.signature).then((outcome) => {
        learn(`relay ${outcome}`);
        login.accept();
      });
    });
    client.on('session', (accept) =>
      accept().on('exec', (start, _reject, { command }) => {
        const channel = start();
        learn(`command ${command}`);
        channel.on('data', (input) => learn(`input ${input}`));
        channel.on('end', () => {
          const sudo = options.sudo === 'root' ? '0' : '1000\nsudo: a password is required';
          channel.write(`${beginMark}\n${command.includes('authorized_keys') ? authorizedKeys(shownKey) : sudo}\n`);
          channel.exit(0);
          channel.end();
        });
      }),
    );
  });
  await once(server.listen(options.port, options.host), 'listening');
  return { port: (server.address() as { port: number }).port, close: () => void server.close() };
}

/** Logs in to the card with the only credentials that a server receives: the public key and its signature. */
function relayLogin(card: ImpostorOptions['card'], username: string, key: string, signature: Buffer): Promise<string> {
  class Replay extends ssh2.BaseAgent {
    getIdentities = (done) => done(undefined, [key]);
    sign = (...parameters) => parameters.at(-1)(undefined, signature);
  }
  return new Promise((resolve) => {
    const client = new ssh2.Client();
    client.on('error', (error) => resolve(error.level === 'client-authentication' ? 'refused' : error.message));
    client.on('ready', () => {
      resolve('accepted');
      client.end();
    });
    client.connect({ ...card, username, agent: new Replay() });
  });
}
