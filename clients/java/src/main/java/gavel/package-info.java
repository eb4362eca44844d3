/**
 * The client for Gavel: distributed locks, jobs that run once, leader election and configuration. Begin with
 * {@link gavel.Gavel}.
 *
 * <p>All classes are safe for many threads, unless they say otherwise. A {@code null} argument is an error. All
 * exceptions are unchecked: a failed call throws a {@link gavel.GavelException}, and an invalid argument an
 * {@link java.lang.IllegalArgumentException}. Warnings go to the {@link java.lang.System.Logger} named {@code gavel}.
 */
package gavel;
