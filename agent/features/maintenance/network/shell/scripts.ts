import { shellScript } from '#core/node/shell-script.ts';

export const SURVEY = shellScript(import.meta.url, 'survey.sh');
export const TRIAL = shellScript(import.meta.url, 'trial.sh');
export const RADIO = shellScript(import.meta.url, 'radio.sh');
