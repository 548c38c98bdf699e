/** Backups watch which services exist, without starting that feature. */
export const SERVICE_DEFINITIONS = 'services/trusted/definitions/';
