import { inTerminal } from '#core/errors/advice.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { NOTHING_CHANGED } from '#core/errors/fault-entry.ts';
import { defineErrors } from '#core/errors/fault.ts';

export const errors = defineErrors({
  catalogUnreadable: {
    code: 'RN-CATALOG-001',
    title: 'the catalogue cannot be read',
    why: 'It is missing, too large, damaged or not in the CasaOS format.',
    ...NOTHING_CHANGED,
    next: 'Add a folder, a ZIP file or the URL of one, with a docker-compose.yml for each app under Apps/.',
    retry: 'never',
    exit: EXIT.badInput,
  },
  catalogAppNotFound: {
    code: 'RN-CATALOG-002',
    title: 'no such catalogue, app or variable',
    why: 'The name is unknown, a value is invalid, or the app fits no node.',
    ...NOTHING_CHANGED,
    ...inTerminal('`robonet app search` lists the apps, and `robonet app catalog` the catalogues.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
});
