/** `robonet ui`. */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { currentAdmin } from '#agent/features/cluster/approvals/public/signing.ts';
import type { Feature } from '#agent/platform/feature.ts';
import { hasToken, newToken } from '#agent/platform/http/guards.ts';
import { serveHttp } from '#agent/platform/http/server.ts';
import { isLoopback, securityNotes } from '#agent/platform/http/settings.ts';
import { listenSettings } from '#agent/cli/listen-settings.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { fileTrouble, readTextFile } from '#core/node/read-text-file.ts';
import { printable } from '#core/terminal/table.ts';
import { asInvokingUser } from '#mesh/driver/operator/user-folder.ts';
import { createApplication } from './application.ts';
import { errors } from './errors.ts';
import { UI_LIMITS, UI_PORT } from './limits.ts';
import { CommandSession } from './command-session.ts';
import { operatorText } from './session.ts';

export async function serveUi(
  invocation: Invocation,
  context: VerbContext,
  features: readonly Feature[],
): Promise<undefined> {
  const { output, signal, env } = context;
  const listen = listenSettings(invocation, UI_PORT);
  const tokenFile = invocation.text('tokenFile');
  const token = tokenFile === undefined ? newToken() : loadToken(tokenFile);
  const session = await CommandSession.open(invocation, context);
  try {
    await unlockKey(session);
    const listener = await serveHttp({
      handler: await createApplication(features, {
        sessionOf: (headers) => (hasToken(headers, token) ? session : undefined),
      }),
      authenticate: 'handler',
      listen,
      withCertificateFile: (use) => asInvokingUser(env, (folder) => use(join(folder, 'ui.pem'))),
      onError: (message) => output.note(printable(message)),
    });
    const { info, port } = listener;
    const links = info.urls.map((url) => `${url}/#token=${encodeURIComponent(token)}`);
    output.document('ui', { url: links[0], token, ...info });
    output.line(...links);
    output.note(
      printable(
        `Open this in a browser. Anyone with the address acts as ${operatorText(session)}. Ctrl-C stops the server.`,
      ),
      ...securityNotes(info),
      ...(env['SSH_CONNECTION'] !== undefined && isLoopback(listen.host)
        ? [
            `From your own computer, first run \`ssh -L ${port}:localhost:${port} THIS_NODE\`, or start this with --listen :${port}.`,
          ]
        : []),
    );
    if (!signal.aborted) await once(signal, 'abort');
    await listener.close();
  } finally {
    await session.close();
  }
  return undefined;
}

/** Unlocks the admin's operator key, so that its passphrase is asked for now, while the user is at the terminal. */
async function unlockKey({ client, context }: CommandSession): Promise<void> {
  try {
    await (await currentAdmin(client, context))?.unlock();
  } catch (error) {
    if (!isFault(error, ERROR_CODE.operatorKeyUnavailable)) throw error;
    context.output.note(`The page cannot sign requests: ${error.message}. ${error.next}`);
  }
}

function createToken(path: string): string {
  const token = newToken();
  try {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    writeFileSync(path, `${token}\n`, { flag: 'wx', mode: 0o600 });
  } catch (error) {
    throw new Fault(
      errors.tokenFileUnusable,
      `cannot create ${path}: ${fileTrouble(error).replace('read it', 'write there')}`,
    );
  }
  return token;
}

function loadToken(path: string): string {
  const file = readTextFile(path, 1024);
  if (file.kind === 'problem' && file.missing) return createToken(path);
  if (file.kind === 'problem') throw new Fault(errors.tokenFileUnusable, `cannot read ${path}: ${file.why}`);
  const token = file.text.trim();
  if (token.length < UI_LIMITS.tokenCharactersMin || !/^[!-~]+$/.test(token))
    throw new Fault(
      errors.tokenFileUnusable,
      `${path} must hold one word of at least ${UI_LIMITS.tokenCharactersMin} ASCII characters`,
    );
  return token;
}
