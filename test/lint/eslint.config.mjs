// These are eslint's recommended rules, for the page in the browser and for the tests' programs in Node.js.
import js from '@eslint/js';
import globals from 'globals';

export default [js.configs.recommended, { languageOptions: { globals: { ...globals.browser, ...globals.node } } }];
