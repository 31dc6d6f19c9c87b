"""What a scenario does and expects: steps, faults, upgrades, explorations and expectations."""
