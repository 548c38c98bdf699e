/**
 * The order in which a login is tried, as ssh does it: keys the person named, the agent's keys, default key files, then
 * password and keyboard-interactive. Secrets are asked for only when the server would take them, and are kept in memory
 * for this run only.
 */
import { existsSync } from 'node:fs';
import ssh2, {
  type AnyAuthMethod,
  type AuthenticationType,
  type AuthHandlerMiddleware,
  type KeyboardInteractiveAuthMethod,
  type NextAuthHandler,
} from 'ssh2';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { keyAgent, readIdentity } from './identities.ts';
import { passwordAttemptCountMax } from './limits.ts';
import { demandsNewPassword, expiredPassword, loginRefused } from './login-faults.ts';
import type { Route } from './route.ts';
import type { OfferedKeys, SecretSource } from './transport.ts';

/** The credentials that a login tried or skipped, for the error message if it fails. */
export interface LoginRecord {
  readonly tried: string[];
  readonly remarks: string[];
  /** The methods that the server last said it accepts. */
  methods: readonly string[];
}

interface Login {
  readonly route: Route;
  readonly secrets: SecretSource;
  readonly keys: OfferedKeys;
  readonly record: LoginRecord;
  /** Ends the connection with this error. It is needed because ssh2's callbacks cannot throw. */
  readonly fail: (fault: Fault) => void;
}

type Attempts = AsyncGenerator<readonly [method: AnyAuthMethod, label: string | null], void>;

/** Returns the handler that ssh2 calls to get each authentication attempt. */
export function loginHandler(login: Login): AuthHandlerMiddleware {
  const { record } = login;
  const attempts = loginAttempts(login);
  return (methodsLeft: AuthenticationType[] | null, _partial: boolean | null, next: NextAuthHandler): void => {
    record.methods = methodsLeft ?? record.methods;
    attempts
      .next()
      .then((step) => {
        if (step.done === true) return giveUp(next);
        const [method, label] = step.value;
        if (label !== null && !record.tried.includes(label)) record.tried.push(label);
        next(method);
      })
      .catch((error: unknown) => abort(login, error));
  };
}

function abort({ route, fail }: Login, error: unknown): void {
  fail(
    error instanceof Fault
      ? error
      : new Fault(ERROR_CODE.loginRefused, `the login at ${route.name} could not be tried: ${String(error)}`, {
          cause: error,
        }),
  );
}

/** Signals to ssh2 that no methods are left. ssh2 takes `false` for that, which its type declarations omit. */
function giveUp(next: NextAuthHandler): void {
  (next as unknown as (method: false) => void)(false);
}

async function* loginAttempts(login: Login): Attempts {
  const { route, secrets, record } = login;
  const username = route.user;
  yield [{ type: 'none', username }, null];
  if (login.keys !== 'none' && record.methods.includes('publickey'))
    for await (const attempt of keyAttempts(login)) {
      yield attempt;
      if (!record.methods.includes('publickey')) break;
    }
  for (let attempt = 1; attempt <= passwordAttemptCountMax; attempt += 1) {
    if (record.methods.includes('password')) {
      const password = await secrets.password(route, attempt);
      if (password === null) break;
      yield [{ type: 'password', username, password }, 'the password'];
    } else if (record.methods.includes('keyboard-interactive'))
      yield [keyboard(login, attempt), 'the password (keyboard-interactive)'];
  }
  if (record.methods.includes('gssapi-with-mic') && !record.tried.includes('the password'))
    record.remarks.push('GSSAPI needs OpenSSH');
}

/**
 * Yields the login attempts with keys. Keys with a passphrase come last, because the SSH agent usually holds them
 * already.
 */
async function* keyAttempts({ route, secrets, keys, record }: Login): Attempts {
  const { user: username, identityFiles, agentSocket } = route;
  const agent =
    agentSocket === null ? null : await keyAgent(agentSocket, identityFiles, route.identitiesOnly || keys === 'files');
  const fromAgent = agent === null ? [] : [[{ type: 'agent', username, agent }, 'the keys of the SSH agent'] as const];
  const locked = new Map<string, Buffer>();
  if (!route.identitiesNamed) yield* fromAgent;
  for (const file of identityFiles) {
    const identity = await readIdentity(file);
    if (existsSync(`${file}-cert.pub`))
      record.remarks.push(`the certificate ${file}-cert.pub needs OpenSSH, which is not installed`);
    if (identity.kind === 'private') yield [{ type: 'publickey', username, key: identity.key }, `the key ${file}`];
    else if (identity.kind === 'locked') locked.set(file, identity.text);
    else if ('why' in identity) record.remarks.push(identity.why);
    else if (identity.kind === 'missing' && route.identitiesNamed) record.remarks.push(`${file} does not exist`);
  }
  if (route.identitiesNamed) yield* fromAgent;
  for (const [file, text] of locked) {
    const passphrase = await secrets.passphrase(file);
    const key = passphrase === null ? null : ssh2.utils.parseKey(text, passphrase);
    if (key === null) record.remarks.push(`${file} is locked by a passphrase and there is no terminal to ask for it`);
    else if (key instanceof Error) record.remarks.push(`the passphrase for ${file} is wrong`);
    else yield [{ type: 'publickey', username, key }, `the key ${file}`];
  }
}

/**
 * Returns a keyboard-interactive login attempt. PAM may ask for the password in any language, so every hidden prompt
 * gets it unless the prompt names a second factor.
 */
function keyboard(login: Login, attempt: number): KeyboardInteractiveAuthMethod {
  const { route, secrets, record } = login;
  const answer = async (prompt: string, visible: boolean): Promise<string> => {
    if (demandsNewPassword(prompt)) throw expiredPassword(route);
    const text = await (visible || /code|token|one-time|\bOTP\b/i.test(prompt)
      ? secrets.challenge(prompt)
      : secrets.password(route, attempt));
    if (text === null)
      throw loginRefused(
        route,
        [attempt === 1 ? `no answer was given to "${prompt}"` : 'tried the password', ...record.remarks],
        [],
      );
    return text;
  };
  return {
    type: 'keyboard-interactive',
    username: route.user,
    prompt: (_name, _instructions, _language, prompts, finish) => {
      Promise.all(prompts.map(({ prompt, echo }) => answer(prompt.trim(), echo === true))).then(
        finish,
        (error: unknown) => abort(login, error),
      );
    },
  };
}
