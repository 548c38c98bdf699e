import type { AgentClient } from '#agent/api/client.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';

/** Prints which apps and clients a first certificate for this domain, or for `local`, affects. */
export async function noteHttpsEffects(client: AgentClient, { output }: VerbContext, domain: string): Promise<void> {
  const view = await client.call('ingress.https', {});
  if (domain === 'local' ? view.local !== null : view.domain?.settings.domain === domain) return;
  const names = await client.call('ingress.list', {});
  for (const { name, addressSettings = [] } of names)
    if (addressSettings.length > 0)
      output.note(printable(`${name}: ${addressSettings.join(', ')} may have to name https://${name}.${domain}.`));
  const links = names.flatMap(({ name, redirects }) => (redirects === true ? `http://${name}.local` : [])).join(', ');
  if (links === '') return;
  output.note(
    'An app that keeps its address in its own settings needs the new one there.',
    domain === 'local'
      ? `Phone apps, TVs and scripts that use ${links} are redirected, and fail until they trust the certificate. To keep HTTP for an app, set \`publish: {redirect: false}\` under x-robonet.`
      : `Phone apps, TVs and scripts that use ${links} keep working, unless the app accepts only its new address.`,
  );
}
