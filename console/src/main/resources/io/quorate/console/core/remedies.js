// The commands of a remedy that get a button for copying.

/** Only verbs that destroy nothing are listed, so that a verb which this page does not know gets no button. */
const HARMLESS = [
  'acl add', 'acl check', 'acl list', 'cluster status', 'dev heal', 'dev restart', 'dev resume', 'events', 'explain', 'group describe',
  'log dump', 'log inspect', 'log verify', 'node add', 'node can-stop', 'node drain', 'node list', 'node undrain', 'read', 'rebalance',
  'recover --help', 'recover inspect', 'security status', 'support bundle', 'topic create', 'topic describe', 'topic list',
];

/** The others stay in their sentence, which says what they cost. @param {string} remedy with its commands between backticks */
export const commandsToCopy = remedy =>
  remedy.split('`').filter((part, at) => at % 2 === 1 && HARMLESS.some(verb => `${part} `.startsWith(`quorate ${verb} `)));
