/** `robonet ui` inside the test process. */
import { robonetProgram } from '#agent/program.ts';
import { runProgram } from '#core/node/command-line/run.ts';
import { documentFault } from '#scripts/documents/document-schemas.ts';
import { createServer } from 'node:net';

export async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise((resolve) => server.listen(0, '127.0.0.1', () => resolve(undefined)));
  const { port } = server.address() as { port: number };
  await new Promise((resolve) => server.close(resolve));
  return port;
}

export async function startUi(words: readonly string[], env: Readonly<Record<string, string>>) {
  const stopped = new AbortController();
  const printed = Promise.withResolvers<string>();
  const sink = { write: (text: unknown) => printed.resolve(String(text)) };
  const argv = ['ui', '--json', '--listen', String(await freePort()), ...words];
  const ended = runProgram(robonetProgram, { argv, env, stdout: sink, stderr: sink, signal: stopped.signal });
  const document = JSON.parse(await printed.promise);
  if (document.type !== 'ui' || documentFault(document) !== undefined) throw new Error(await printed.promise);
  const post = async (path: string, input: object) => {
    const headers = { authorization: `Bearer ${document.token}` };
    return (
      await fetch(`${document.urls[0]}/api/${path}`, { method: 'POST', headers, body: JSON.stringify(input) })
    ).json();
  };
  const stop = (): Promise<number> => {
    stopped.abort();
    return ended;
  };
  return {
    url: document.url as string,
    origin: document.urls[0] as string,
    fingerprint: document.fingerprint as string | null,
    post,
    stop,
  };
}
