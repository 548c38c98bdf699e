/** `robonet forge api`: starts, shows or stops the OpenAI-compatible endpoint. */
import { clientFor } from '#agent/cli/connection.ts';
import { type LocalPlan, runLocalChange } from '#agent/features/cluster/changes/public/terminal.ts';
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
  const isMoved =
    LISTEN_OPTIONS.some((option) => invocation.value(option) !== undefined) || invocation.texts('allowHost').length > 0;
  /** Null stops the endpoint, and undefined leaves it as it is. */
  const listenFor = (isOn: boolean): ReturnType<typeof listenSettings> | null | undefined => {
    if (invocation.flag('off')) return null;
    return isMoved || !isOn ? listenSettings(invocation, ENDPOINT_PORT) : undefined;
  };
  const plan = async (): Promise<LocalPlan> => {
    const current = await client.call('forge.endpoint', { user, dryRun: true }, { signal });
    const listen = listenFor(current.urls.length > 0);
    if (listen === null) return { steps: ['stop the endpoint and revoke its keys'] };
    const warnings = ['A user who has no key yet gets one.'];
    if (listen === undefined) return { steps: [], warnings };
    return { steps: [`listen on ${listen.host}:${String(listen.port)}`], warnings };
  };
  const run = async (): Promise<undefined> => {
    const current = await client.call('forge.endpoint', { user }, { signal });
    const listen = listenFor(current.urls.length > 0);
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
  return runLocalChange({ method: 'forge.endpoint', plan, run }, invocation, context);
}
