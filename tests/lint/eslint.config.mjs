import js from '@eslint/js';
import globals from 'globals';

export default [
    js.configs.recommended,
    {ignores: ['api/page/**'], languageOptions: {globals: globals.node}},
    {files: ['api/page/*.js'], languageOptions: {globals: globals.browser}},
];
