import js from '@eslint/js';

export default [js.configs.recommended, {
  rules: {
    'no-undef': 'off', // tsc knows the browser's names.
    'no-unused-vars': ['error', { argsIgnorePattern: '^_' }],
    'no-restricted-properties': ['error', ...['innerHTML', 'outerHTML', 'insertAdjacentHTML', 'write', 'srcdoc'].map(
      (property) => ({ property, message: 'Text must stay text: build elements with h().' }))],
    'no-eval': 'error',
    'no-implied-eval': 'error',
    'no-new-func': 'error',
    'no-var': 'error',
    'prefer-const': 'error',
    'max-len': ['error', 140],
    curly: 'error',
    eqeqeq: 'error',
    semi: 'error',
    quotes: ['error', 'single'],
  },
}];
