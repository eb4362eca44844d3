package gavel;

import java.util.function.Consumer;

/** The base of the immutable builders, each of whose methods returns a modified copy. */
abstract class Options<T> implements Cloneable {
    @SuppressWarnings("unchecked")
    final T with(Consumer<T> change) {
        try {
            T copy = (T) clone();
            change.accept(copy);
            return copy;
        } catch (CloneNotSupportedException e) {
            throw new AssertionError(e);
        }
    }
}
