/** A throwaway member for tests, and its extension for JUnit 5. */
package gavel.junit;
