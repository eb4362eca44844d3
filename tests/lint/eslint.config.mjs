import js from '@eslint/js';
import globals from 'globals';

export default [
    js.configs.recommended,
    {ignores: ['api/ui/**'], languageOptions: {globals: globals.node}},
    {files: ['api/ui/*.js'], languageOptions: {globals: globals.browser}},
];
