/** `robonet prometheus enable`, `status` and `disable`. */
import { clientFor } from '#agent/cli/connection.ts';
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import type { Api, OutputOf } from '#agent/platform/contract/contract.ts';
import { isLoopback, type ListenSettings, securityNotes } from '#agent/platform/http/settings.ts';
import { listenSettings } from '#agent/cli/listen-settings.ts';
import type { ExitCode } from '#core/errors/exit-codes.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { Output } from '#core/node/command-line/output.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { serveEndpoint } from './changes.ts';
import { METRICS_LIMITS as LIMITS } from './limits.ts';

type Endpoint = OutputOf<Api['metrics.endpoint']>;

export function enable(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return serve(listenSettings(invocation, LIMITS.port), invocation, context);
}

export function disable(invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  return serve(null, invocation, context);
}

function serve(settings: ListenSettings | null, invocation: Invocation, context: VerbContext): Promise<ExitCode> {
  const listen = settings && { ...settings, allowedHosts: [...settings.allowedHosts] };
  return runChange(serveEndpoint, { listen }, invocation, context, {
    document: 'prometheus-endpoint',
    print: ({ result }, { output }) => result && print(result, output),
  });
}

export async function showEndpoint(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const endpoint = await clientFor(invocation).call('metrics.endpoint', {}, { signal });
  output.document('prometheus-endpoint', endpoint);
  return print(endpoint, output);
}

function print(endpoint: Endpoint, output: Output): undefined {
  const url = endpoint.urls.find((each) => !isLoopback(new URL(each).hostname)) ?? endpoint.urls[0];
  if (url === undefined) {
    output.line(
      endpoint.error === null
        ? 'The Prometheus endpoint is off.'
        : `The Prometheus endpoint is down: ${endpoint.error}`,
    );
    return undefined;
  }
  const hasTls = endpoint.certificate !== null;
  // Service discovery in Prometheus 2.42 has no default type.
  const client = [
    `authorization: {type: Bearer, credentials: ${JSON.stringify(endpoint.token)}}`,
    ...(hasTls ? ['tls_config: {ca_file: robonet.pem}'] : []),
  ];
  output.note(`Serving ${url}/metrics. Add this to prometheus.yml:`);
  output.line(
    'scrape_configs:',
    '  - job_name: robonet',
    `    scheme: ${hasTls ? 'https' : 'http'}`,
    ...client.map((line) => `    ${line}`),
    '    http_sd_configs:',
    `      - url: ${url}/sd`,
    ...client.map((line) => `        ${line}`),
  );
  if (hasTls)
    output.note('Save the certificate beside it: robonet prometheus status --json | jq -r .certificate > robonet.pem');
  output.note(...securityNotes(endpoint));
  return undefined;
}
