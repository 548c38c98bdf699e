/** The queries feature inside the running agent. */
import { type Platform, type Service, wireHandlers } from '#agent/platform/feature.ts';
import { Questions } from './questions.ts';

export async function start({ node, use, state }: Platform): Promise<Service<'queries'>> {
  const queries = new Questions(node, (await use('hardware')).facts, await use('status'), state);
  return {
    api: { ask: (request) => queries.ask(request), 'queries.installed': () => queries.source?.questions() ?? [] },
    provides: {
      extend: (source) => {
        queries.source = source;
      },
    },
    wire: wireHandlers(['question?', 'question', 'ports.knock?'], (name, body, from) =>
      queries.answer(body, name, from),
    ),
  };
}
