/** Credentials that the secret store does not know, in the forms that commands and URLs give them. */
const CREDENTIALS = [
  /(rnj1\.)[\w.-]+/g,
  /(\bBearer )[\w.~+/=-]+/gi,
  /(:\/\/[^\s/:@]*:)[^\s/@]+(?=@)/g,
  /((?:password|passwd|secret|token|api[_-]?key)=|--(?:password|token|api-key) )(?:"[^"]*"|'[^']*'|[^\s&'"]+)/gi,
];

export function maskCredentials(text: string): string {
  return CREDENTIALS.reduce((masked, pattern) => masked.replace(pattern, '$1***'), text);
}
