export const CHANGE_STATES = ['applied', 'running', 'reverted', 'cancelled'] as const;
