"""The quickstart and the manual agree with the programs."""
