/** `robonet forge api`: starts, shows or stops the OpenAI-compatible endpoint. */
import { clientFor } from '#agent/cli/connection.ts';
import { runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { securityNotes } from '#agent/platform/http/settings.ts';
import { listenSettings } from '#agent/cli/listen-settings.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { localUser } from './command-input.ts';
import { ENDPOINT_PORT } from './public/names.ts';

const LISTEN_OPTIONS = ['listen', 'tls', 'tlsCert', 'tlsKey'] as const;

export async function api(invocation: Invocation, context: VerbContext): Promise<number> {
  const { output, signal } = context;
  const client = clientFor(invocation);
  const user = invocation.text('user') ?? ((await client.remote()) === undefined ? localUser(invocation) : undefined);
  const current = await client.call('forge.endpoint', { user }, { signal });
  const isMoved =
    LISTEN_OPTIONS.some((option) => invocation.value(option) !== undefined) || invocation.texts('allowHost').length > 0;
  const listen = invocation.flag('off')
    ? null
    : isMoved || current.urls.length === 0
      ? listenSettings(invocation, ENDPOINT_PORT)
      : undefined;
  let step = 'change nothing';
  if (listen === null) step = 'stop the endpoint and revoke its keys';
  else if (listen !== undefined) step = `listen on ${listen.host}:${String(listen.port)}`;
  const run = async (): Promise<undefined> => {
    const endpoint = listen === undefined ? current : await client.call('forge.endpoint', { listen, user }, { signal });
    output.document('forge-api', endpoint);
    const [url, ...others] = endpoint.urls.map((each) => `${each}/v1`);
    if (url === undefined) output.line('The endpoint is off, and its keys are revoked.');
    else output.line(`OPENAI_BASE_URL=${url}`, `OPENAI_API_KEY=${endpoint.key ?? ''}`);
    const member = (await client.remote())?.member;
    if (url !== undefined && member !== undefined)
      output.note(`The endpoint runs on ${member}. To reach it from here, use --listen :${String(ENDPOINT_PORT)}.`);
    output.note(...others.map((other) => `Also at ${other}`), ...securityNotes(endpoint));
  };
  return runLocalChange({ method: 'forge.endpoint', plan: { steps: [step] }, run }, invocation, context);
}
